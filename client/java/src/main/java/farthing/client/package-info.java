/**
 * The client of the Farthing ledger. Most applications need only {@link farthing.client.Client} and
 * three calls:
 *
 * <ul>
 *   <li>{@link farthing.client.Client#openAccounts} opens accounts and wallets by name, in a
 *       currency.
 *   <li>{@link farthing.client.Client#transact} books a transfer, hold, capture, settlement, void
 *       or refund under an idempotency key.
 *   <li>{@link farthing.client.Wallets#get} reads a wallet's cash, credit and spending limits.
 * </ul>
 *
 * <p>A metered call holds an estimate, and then settles the actual cost by the hold's key:
 *
 * <pre>{@code
 * Leg hold = Leg.hold("users:42", "revenue", new BigDecimal("0.004"));
 * client.transact(Transaction.of("call-1", hold)).join();
 * Leg cost = Leg.settleByKey("call-1", new BigDecimal("0.0027"));
 * client.transact(Transaction.of("call-1-cost", cost)).join();
 * }</pre>
 *
 * <p>If the wallet cannot pay, the hold fails with a {@link farthing.client.FarthingException} of
 * the kind DECLINED. The ledger has then decided, and the key keeps that result. After INVALID or
 * REFUSED, the request was refused and did not use its key.
 */
package farthing.client;
