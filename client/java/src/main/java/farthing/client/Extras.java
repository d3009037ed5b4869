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
 * and take no part in its equality. The fields of a record with neither travel in its parent.
 */
final class Extras {
  private Extras() {}

  record OfResult(
      List<AccountBalance> balances,
      List<Movement> movements,
      SpendingLimit exceededLimit,
      Map<UUID, OfMovement> movementDetails,
      boolean isEdgePayment) {
    static final OfResult NONE = new OfResult(List.of(), List.of(), null, Map.of(), false);

    OfResult {
      // JSON that an earlier version wrote lacks these.
      balances = Objects.requireNonNullElse(balances, List.of());
      movements = Objects.requireNonNullElse(movements, List.of());
      movementDetails = Objects.requireNonNullElse(movementDetails, Map.of());
    }
  }

  record OfMovement(List<GrantPart> grants, String spender, boolean suspended) {
    static final OfMovement NONE = new OfMovement(List.of(), "", false);
  }

  record OfStream(SpendingLimit exceededLimit) {
    static final OfStream NONE = new OfStream(null);
  }

  record OfWallet(Map<UUID, UUID> remainderToIds, boolean ignoreHolds) {
    static final OfWallet NONE = new OfWallet(Map.of(), false);

    OfWallet {
      remainderToIds = Objects.requireNonNullElse(remainderToIds, Map.of());
    }
  }

  record OfAccount(String state, BigDecimal credit, String label) {
    static final OfAccount NONE = new OfAccount("", null, "");

    OfAccount {
      state = Objects.requireNonNullElse(state, "");
      label = Objects.requireNonNullElse(label, "");
    }
  }

  record OfTransfer(
      Draw draw,
      boolean payeeControls,
      Boolean hasKey,
      List<GrantPart> grants,
      String spender,
      UUID transactionId,
      String label,
      String debitAccountLabel,
      String creditAccountLabel,
      UUID payoutId) {
    static final OfTransfer NONE =
        new OfTransfer(null, false, null, List.of(), "", null, "", "", "", null);

    OfTransfer {
      grants = Objects.requireNonNullElse(grants, List.of());
      spender = Objects.requireNonNullElse(spender, "");
      label = Objects.requireNonNullElse(label, "");
      debitAccountLabel = Objects.requireNonNullElse(debitAccountLabel, "");
      creditAccountLabel = Objects.requireNonNullElse(creditAccountLabel, "");
    }
  }

  static OfResult of(TransactionResult result) {
    return result.transferIds() instanceof Items<?> ids && ids.extras instanceof OfResult extras
        ? extras
        : OfResult.NONE;
  }

  static OfStream of(StreamResult result) {
    return result.transferIds() instanceof Items<?> ids && ids.extras instanceof OfStream extras
        ? extras
        : OfStream.NONE;
  }

  static OfWallet of(WalletView view) {
    return view.grants() instanceof Items<?> grants && grants.extras instanceof OfWallet extras
        ? extras
        : OfWallet.NONE;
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

  static final class Items<T> extends AbstractList<T> implements Serializable {
    private static final long serialVersionUID = 1;
    private final transient List<T> items;
    private final transient Record extras;

    Items(List<T> items, Record extras) {
      this.items = items;
      this.extras = extras;
    }

    @Override
    public T get(int index) {
      return items.get(index);
    }

    @Override
    public int size() {
      return items.size();
    }

    private Object writeReplace() {
      return items;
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
