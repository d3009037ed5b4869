package farthing.client;

import farthing.v1.BooksOuterClass;
import java.util.List;

/**
 * The uses of a key. Only a client in the sender's key space can safely send it again.
 *
 * @param transactions the transactions. Several key spaces can use the same key
 * @param searched a sentence that says whose keys were searched. The wording is not stable
 */
public record FoundTransactions(List<TransactionView> transactions, String searched) {
  static FoundTransactions from(BooksOuterClass.FoundTransactions wire) {
    return new FoundTransactions(
        Decode.each(wire.getTransactionsList(), TransactionView::from), wire.getSearched());
  }
}
