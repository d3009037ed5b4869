/**
 * The client of the Farthing ledger. Most applications need only {@link farthing.client.Client} and
 * four calls:
 *
 * <ul>
 *   <li>{@link farthing.client.Client#openAccounts} opens accounts and wallets by name, in a
 *       currency.
 *   <li>{@link farthing.client.Client#meter} bills a call whose cost is known only when it ends.
 *   <li>{@link farthing.client.Client#transact} books a transfer, hold, capture, settlement, void
 *       or refund under an idempotency key.
 *   <li>{@link farthing.client.Wallets#get} reads a wallet's cash, credit and spending limits.
 * </ul>
 *
 * <p>A metered call holds an estimate, runs its work, and then settles the actual cost:
 *
 * <pre>{@code
 * Meter meter = Meter.of("call-1", "users:42", "revenue", new BigDecimal("0.004"));
 * String answer = client.meter(meter, call -> {
 *   String text = runModel();
 *   call.charge(new BigDecimal("0.0027"), Map.of("input_tokens", 18_000L));
 *   return text;
 * }).value();
 * }</pre>
 *
 * <p>If the wallet cannot pay, the hold fails with a {@link farthing.client.FarthingException} of
 * the kind DECLINED. The ledger has then decided, and the key keeps that result. After INVALID or
 * REFUSED, the request was refused and did not use its key.
 */
package farthing.client;
