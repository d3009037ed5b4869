//! Changing a setting of the cluster.

use farthing_ledger::archive::{
    self, SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED, SETTING_SEALED_TIME,
};
use farthing_ledger::billing::{PAYMENTS_FEATURE_LEVEL, Row, dated};
use farthing_ledger::{
    EventBody, FEATURE_LEVEL_FIRST, ItemResult, SETTING_FEATURE_LEVEL, Setting,
    SettingStatus as Status,
};

use super::{Broken, Overlay, View};

/// Refuses or applies one setting. Unknown settings do not get here: the entry's reader refuses them.
pub(super) fn change_setting<V: View>(
    item: &Setting,
    overlay: &mut Overlay<'_, V>,
    now: u64,
) -> Result<ItemResult, Broken> {
    let status = check(item, overlay, now);
    if status == Status::Applied {
        if item.setting == SETTING_FEATURE_LEVEL
            && item.value >= PAYMENTS_FEATURE_LEVEL.into()
            && overlay.setting(dated::SETTING_FROM).is_none()
        {
            let has_taken_keys = overlay.record(&Row::Setup.key()).is_some();
            let first = dated::first_second(now, has_taken_keys);
            overlay.set_setting(dated::SETTING_FROM, first);
        }
        overlay.set_setting(item.setting, item.value);
        overlay.add_event(now, EventBody::SettingChanged(*item))?;
    }
    Ok(status.at(now))
}

fn check<V: View>(item: &Setting, overlay: &mut Overlay<'_, V>, now: u64) -> Status {
    if item.reserved != 0 {
        return Status::ReservedField;
    }
    let current = overlay.setting(item.setting);
    let lowest = current.unwrap_or(0);
    let allowed = match item.setting {
        // A feature level only rises: what older levels wrote stays readable, not the other way round.
        // One that this code does not know does not get here either.
        SETTING_FEATURE_LEVEL => current.unwrap_or(FEATURE_LEVEL_FIRST.into())..=u64::MAX,
        _ if !overlay.has_level(archive::FEATURE_LEVEL) => return Status::ValueOutOfRange,
        SETTING_RETENTION => 0..=u64::MAX,
        SETTING_SEALED_TIME => lowest..=now,
        SETTING_SEALED => lowest..=overlay.clock.sequence,
        SETTING_ARCHIVED => lowest..=overlay.setting(SETTING_SEALED).unwrap_or(0),
        _ => return Status::ValueOutOfRange,
    };
    match allowed.contains(&item.value) {
        true => Status::Applied,
        false => Status::ValueOutOfRange,
    }
}
