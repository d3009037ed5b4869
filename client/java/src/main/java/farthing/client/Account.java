package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import java.nio.ByteBuffer;
import java.util.UUID;

/** An account with balances in minor units. {@link NewAccount} opens one with a name. */
@JsonAdapter(ResultAdapters.class)
public final class Account extends PackedItem<Account> {
  static final int DEBITS_PENDING = 16;
  static final int DEBITS_POSTED = 32;
  static final int CREDITS_PENDING = 48;
  static final int CREDITS_POSTED = 64;

  /** Account flags, in the order of their bits. */
  public enum Flag {
    /** Succeeds or fails together with the next item. */
    LINKED,
    DEBITS_MUST_NOT_EXCEED_CREDITS,
    CREDITS_MUST_NOT_EXCEED_DEBITS,
    /** Has no effect: every account has a balance history. */
    HISTORY,
    /** Carries its own past timestamp. */
    IMPORTED,
    CLOSED
  }

  Account(ByteBuffer bytes) {
    super(bytes);
  }

  /** Returns an account with code 1 and no balance limit. */
  public static Account of(UUID id, long ledger) {
    return new Account(blank(id, ledger));
  }

  /** Adds flags. */
  public Account withFlags(Flag... flags) {
    return addFlags(flags);
  }

  public boolean has(Flag flag) {
    return (flagBits() & 1 << flag.ordinal()) != 0;
  }

  public Units debitsPending() {
    return unitsAt(DEBITS_PENDING);
  }

  public Units debitsPosted() {
    return unitsAt(DEBITS_POSTED);
  }

  public Units creditsPending() {
    return unitsAt(CREDITS_PENDING);
  }

  public Units creditsPosted() {
    return unitsAt(CREDITS_POSTED);
  }

  @Override
  public String toString() {
    return "Account[id=%s, ledger=%s, debitsPosted=%s, creditsPosted=%s]"
        .formatted(id(), ledger(), debitsPosted(), creditsPosted());
  }

  @Override
  Account wrap(ByteBuffer bytes) {
    return new Account(bytes);
  }

  @Override
  boolean imported() {
    return has(Flag.IMPORTED);
  }
}
