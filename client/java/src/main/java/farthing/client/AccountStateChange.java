package farthing.client;

import farthing.v1.LifecycleOuterClass;
import farthing.v1.LifecycleOuterClass.AccountAction;
import java.util.Map;

/**
 * A change of an account's state. It shares the idempotency keys of transactions. Each {@code with}
 * method returns a copy.
 */
public final class AccountStateChange {
  final LifecycleOuterClass.AccountStateChange wire;

  private AccountStateChange(LifecycleOuterClass.AccountStateChange.Builder builder) {
    wire = builder.build();
  }

  /** Stops new debits and credits. */
  public static AccountStateChange freeze(String key, String account) {
    return new AccountStateChange(of(key, account, AccountAction.ACCOUNT_ACTION_FREEZE));
  }

  public static AccountStateChange unfreeze(String key, String account) {
    return new AccountStateChange(of(key, account, AccountAction.ACCOUNT_ACTION_UNFREEZE));
  }

  /** Closes an account that has no funds or holds. */
  public static AccountStateChange close(String key, String account) {
    return new AccountStateChange(of(key, account, AccountAction.ACCOUNT_ACTION_CLOSE));
  }

  public static AccountStateChange reopen(String key, String account) {
    return new AccountStateChange(of(key, account, AccountAction.ACCOUNT_ACTION_REOPEN));
  }

  public String key() {
    return wire.getKey();
  }

  /** Makes a closure move a positive balance to this account. */
  public AccountStateChange withSweepTo(String account) {
    return new AccountStateChange(wire.toBuilder().setSweepTo(Check.account(account)));
  }

  public AccountStateChange withDescription(String description) {
    return new AccountStateChange(wire.toBuilder().setDescription(Check.text(description)));
  }

  /** Adds pairs, up to 16 in all. */
  public AccountStateChange withMetadata(Map<String, String> metadata) {
    return new AccountStateChange(wire.toBuilder().putAllMetadata(Check.metadata(metadata)));
  }

  private static LifecycleOuterClass.AccountStateChange.Builder of(
      String key, String account, AccountAction action) {
    return LifecycleOuterClass.AccountStateChange.newBuilder()
        .setKey(Check.text(key))
        .setAccount(Check.account(account))
        .setAction(action);
  }
}
