package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;

/**
 * A plain transfer, which moves minor units between two accounts of a ledger. An id is applied at
 * most once.
 */
@JsonAdapter(ResultAdapters.class)
public final class Transfer extends PackedItem<Transfer> {
  private static final int DEBIT = 16;
  private static final int CREDIT = 32;
  private static final int UNITS = 48;
  private static final int PENDING_ID = 64;
  private static final int TIMEOUT = 108;

  /** Transfer flags, in the order of their bits. */
  public enum Flag {
    /** Succeeds or fails together with the next item. */
    LINKED,
    /** Reserves the amount. */
    PENDING,
    POST_PENDING_TRANSFER,
    VOID_PENDING_TRANSFER,
    /** Moves at most what the debit account has. */
    BALANCING_DEBIT,
    /** Moves at most what the credit account owes. */
    BALANCING_CREDIT,
    /** Closes the debit account until this pending transfer is voided. */
    CLOSING_DEBIT,
    /** Closes the credit account until this pending transfer is voided. */
    CLOSING_CREDIT,
    /** Carries its own past timestamp. */
    IMPORTED
  }

  Transfer(ByteBuffer bytes) {
    super(bytes);
  }

  /** Returns a transfer with code 1. {@link Ids#next} creates an id. */
  public static Transfer of(UUID id, UUID debit, UUID credit, Units units, long ledger) {
    ByteBuffer bytes = blank(id, ledger);
    put(bytes, DEBIT, debit);
    put(bytes, CREDIT, credit);
    put(bytes, UNITS, units);
    return new Transfer(bytes);
  }

  /** Posts some or {@link Units#ALL} of a pending transfer, and releases the rest. */
  public static Transfer postPending(UUID id, UUID pendingId, Units units) {
    return resolve(id, pendingId, units, Flag.POST_PENDING_TRANSFER);
  }

  /** Releases a pending transfer. */
  public static Transfer voidPending(UUID id, UUID pendingId) {
    return resolve(id, pendingId, Units.ZERO, Flag.VOID_PENDING_TRANSFER);
  }

  private static Transfer resolve(UUID id, UUID pendingId, Units units, Flag flag) {
    return of(id, Ids.NONE, Ids.NONE, units, 0)
        .withCode(0)
        .withPendingId(pendingId)
        .withFlags(flag);
  }

  /** Adds flags. */
  public Transfer withFlags(Flag... flags) {
    return addFlags(flags);
  }

  public Transfer withPendingId(UUID id) {
    return wrap(put(copy(), PENDING_ID, id));
  }

  /** Sets when a pending transfer expires, in whole seconds. The default, zero, means never. */
  public Transfer withTimeout(Duration timeout) {
    return wrap(copy().putInt(TIMEOUT, Check.seconds(timeout)));
  }

  public boolean has(Flag flag) {
    return (flagBits() & 1 << flag.ordinal()) != 0;
  }

  public UUID debit() {
    return idAt(DEBIT);
  }

  public UUID credit() {
    return idAt(CREDIT);
  }

  public Units units() {
    return unitsAt(UNITS);
  }

  public UUID pendingId() {
    return idAt(PENDING_ID);
  }

  public Duration timeout() {
    return Duration.ofSeconds(Integer.toUnsignedLong(bytes.getInt(TIMEOUT)));
  }

  @Override
  public String toString() {
    return "Transfer[id=%s, debit=%s, credit=%s, units=%s, ledger=%s]"
        .formatted(id(), debit(), credit(), units(), ledger());
  }

  Transfer withId(UUID id) {
    return wrap(put(copy(), ID, id));
  }

  @Override
  Transfer wrap(ByteBuffer bytes) {
    return new Transfer(bytes);
  }

  @Override
  boolean imported() {
    return has(Flag.IMPORTED);
  }
}
