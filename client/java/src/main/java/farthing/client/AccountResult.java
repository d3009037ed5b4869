package farthing.client;

import com.google.gson.annotations.JsonAdapter;
import farthing.v1.BillingOuterClass.AccountResults;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The result of opening or updating an account.
 *
 * @param status "ok", "refused" or why it was declined, such as "name_taken"
 * @param replayed the result is that of an earlier request, which may be a lost attempt of this
 *     call
 * @param refusal with "refused": what is invalid or not permitted
 * @param id present with "ok"
 * @param account present with "ok", if the caller may read it
 */
public record AccountResult(
    String status,
    boolean replayed,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<FarthingException> refusal,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false) Optional<UUID> id,
    @JsonAdapter(value = OptionalAdapters.Fallback.class, nullSafe = false)
        Optional<AccountView> account,
    long logIndex) {
  public boolean ok() {
    return status.equals("ok");
  }

  /** Throws a {@link FarthingException} unless the result is ok. */
  public AccountResult orThrow() {
    if (!ok()) {
      throw refusal.orElseGet(() -> FarthingException.declined(status, ""));
    }
    return this;
  }

  static List<AccountResult> from(AccountResults reply) {
    return Decode.each(
        reply.getResultsList(),
        wire ->
            new AccountResult(
                Decode.status(wire.getStatus()),
                wire.getReplayed(),
                Decode.refusal(wire.getStatus(), wire.getRefusal()),
                Decode.optionalId(wire.getId()),
                AccountView.from(wire.getAccount()),
                reply.getLogIndex()));
  }
}
