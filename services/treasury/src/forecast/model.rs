//! The models there are to choose from, each a function from what was to what comes.

use serde::{Deserialize, Serialize};
use stlrs::MstlParams;

use super::season::Season;
use super::{Error, smoothing, theta};

/// A way to forecast, with the season it takes out. Seasons are in steps of the series; 1 is none.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Model {
    /// What was a season ago comes again. Forecasts any series; the floor that others must beat.
    SeasonalNaive(usize),
    /// The Theta method, as it won the M3 competition.
    Theta(usize),
    /// The dynamic optimised Theta model (Fiorucci and others 2016).
    DynamicTheta(usize),
    /// Exponential smoothing with and without a trend, weighted by fit, without its season.
    Smoothing(usize),
    /// Several seasons taken out by local regressions (MSTL; Bandara, Hyndman and Bergmeir 2021), the rest smoothed.
    Decomposition(Vec<usize>),
    /// The mean of what several models forecast. Those that fail are left out.
    Mean(Vec<Model>),
}

impl Model {
    /// What comes in the next `horizon` steps, by these values alone. Never below 0 when no value was.
    ///
    /// # Errors
    /// [`Error::Model`] when the model does not fit.
    pub fn forecast(&self, values: &[f64], horizon: usize) -> Result<Vec<f64>, Error> {
        let mut forecast = match self {
            Model::SeasonalNaive(season) => seasonal_naive(values, *season, horizon),
            Model::Theta(season) => without_season(values, *season, horizon, |rest| {
                standard(rest, theta::Kind::Standard, horizon)
            }),
            Model::DynamicTheta(season) => without_season(values, *season, horizon, |rest| {
                standard(rest, theta::Kind::Dynamic, horizon)
            }),
            Model::Smoothing(season) => without_season(values, *season, horizon, |rest| {
                smoothing::forecast(rest, horizon)
                    .ok_or_else(|| failed("smoothing", "it needs 5 values"))
            }),
            Model::Decomposition(seasons) => decomposition(values, seasons, horizon),
            Model::Mean(models) => mean(
                models
                    .iter()
                    .filter_map(|model| model.forecast(values, horizon).ok()),
            )
            .ok_or_else(|| failed("mean", "none of its models fits")),
        }?;
        if forecast.len() != horizon || forecast.iter().any(|value| !value.is_finite()) {
            return Err(failed(self.name(), "its forecast is not finite"));
        }
        if values.iter().all(|&value| value >= 0.0) {
            forecast
                .iter_mut()
                .for_each(|value| *value = value.max(0.0));
        }
        Ok(forecast)
    }

    /// Its name in records, metrics and answers.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Model::SeasonalNaive(_) => "seasonal_naive",
            Model::Theta(_) => "theta",
            Model::DynamicTheta(_) => "dynamic_theta",
            Model::Smoothing(_) => "smoothing",
            Model::Decomposition(_) => "decomposition",
            Model::Mean(_) => "mean",
        }
    }
}

/// The mean of forecasts of the same length, step by step; none of none.
pub(super) fn mean(forecasts: impl Iterator<Item = Vec<f64>>) -> Option<Vec<f64>> {
    let mut count = 0.0;
    let sum = forecasts.reduce(|mut sum, forecast| {
        sum.iter_mut()
            .zip(forecast)
            .for_each(|(sum, value)| *sum += value);
        count += 1.0;
        sum
    });
    sum.map(|sum| sum.into_iter().map(|value| value / (count + 1.0)).collect())
}

fn failed(model: &'static str, reason: impl ToString) -> Error {
    Error::Model {
        model,
        reason: reason.to_string(),
    }
}

fn seasonal_naive(values: &[f64], season: usize, horizon: usize) -> Result<Vec<f64>, Error> {
    // A series shorter than its season repeats what there is.
    let last = &values[values.len() - season.clamp(1, values.len().max(1)).min(values.len())..];
    if last.is_empty() {
        return Err(Error::Empty);
    }
    Ok(last.iter().copied().cycle().take(horizon).collect())
}

/// Takes the season out, if there is one, and puts it back into the forecast of the rest.
fn without_season(
    values: &[f64],
    season: usize,
    horizon: usize,
    forecast: impl FnOnce(&[f64]) -> Result<Vec<f64>, Error>,
) -> Result<Vec<f64>, Error> {
    let Some(season) = Season::find(values, season) else {
        return forecast(values);
    };
    let mut forecast = forecast(&season.remove(values))?;
    debug_assert_eq!(forecast.len(), horizon);
    season.restore(values.len(), &mut forecast);
    Ok(forecast)
}

fn standard(values: &[f64], kind: theta::Kind, horizon: usize) -> Result<Vec<f64>, Error> {
    theta::forecast(values, kind, horizon).ok_or_else(|| failed("theta", "it needs 4 values"))
}

fn decomposition(values: &[f64], seasons: &[usize], horizon: usize) -> Result<Vec<f64>, Error> {
    let seasons: Vec<usize> = seasons
        .iter()
        .copied()
        .filter(|&season| season > 1 && values.len() > 2 * season)
        .collect();
    if seasons.is_empty() {
        return Err(failed("decomposition", "it needs more than two seasons"));
    }
    let parts = MstlParams::new()
        .fit(values, &seasons)
        .map_err(|error| failed("decomposition", error))?;
    let rest: Vec<f64> = parts
        .trend()
        .iter()
        .zip(parts.remainder())
        .map(|(trend, remainder)| trend + remainder)
        .collect();
    let mut forecast = smoothing::forecast(&rest, horizon)
        .ok_or_else(|| failed("decomposition", "it needs 5 values"))?;
    for (season, part) in seasons.iter().zip(parts.seasonal()) {
        let latest = part[part.len() - season..].iter().cycle();
        forecast
            .iter_mut()
            .zip(latest)
            .for_each(|(value, seasonal)| *value += seasonal);
    }
    Ok(forecast)
}
