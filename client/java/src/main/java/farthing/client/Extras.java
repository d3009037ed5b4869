package farthing.client;

import java.io.Serializable;
import java.math.BigDecimal;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/**
 * Further fields of released records. A new record component would break record patterns in
 * existing programs, and records have no other fields. So these travel in the record's list or map,
 * and take no part in its equality.
 */
final class Extras {
  private Extras() {}

  record OfResult(
      List<AccountBalance> balances, List<Movement> movements, SpendingLimit exceededLimit) {
    static final OfResult NONE = new OfResult(List.of(), List.of(), null);

    OfResult {
      // JSON that an earlier version wrote lacks these.
      balances = Objects.requireNonNullElse(balances, List.of());
      movements = Objects.requireNonNullElse(movements, List.of());
    }
  }

  record OfAccount(String state, BigDecimal credit) {
    static final OfAccount NONE = new OfAccount("", null);

    OfAccount {
      state = Objects.requireNonNullElse(state, "");
    }
  }

  record OfTransfer(Draw draw, boolean payeeControls, Boolean hasKey) {
    static final OfTransfer NONE = new OfTransfer(null, false, null);
  }

  static OfResult of(TransactionResult result) {
    return result.transferIds() instanceof TransferIds ids ? ids.extras : OfResult.NONE;
  }

  static OfAccount of(AccountView view) {
    return view.metadata() instanceof Pairs pairs && pairs.extras instanceof OfAccount extras
        ? extras
        : OfAccount.NONE;
  }

  static OfTransfer of(TransferView view) {
    return view.metadata() instanceof Pairs pairs && pairs.extras instanceof OfTransfer extras
        ? extras
        : OfTransfer.NONE;
  }

  static final class TransferIds extends AbstractList<UUID> implements Serializable {
    private static final long serialVersionUID = 1;
    private final transient List<UUID> ids;
    private final transient OfResult extras;

    TransferIds(List<UUID> ids, OfResult extras) {
      this.ids = ids;
      this.extras = extras;
    }

    @Override
    public UUID get(int index) {
      return ids.get(index);
    }

    @Override
    public int size() {
      return ids.size();
    }

    private Object writeReplace() {
      return ids;
    }
  }

  static final class Pairs extends AbstractMap<String, String> {
    private final Map<String, String> metadata;
    private final Record extras;

    Pairs(Map<String, String> metadata, Record extras) {
      this.metadata = metadata;
      this.extras = extras;
    }

    @Override
    public Set<Entry<String, String>> entrySet() {
      return metadata.entrySet();
    }
  }
}
