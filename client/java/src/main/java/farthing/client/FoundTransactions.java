package farthing.client;

import farthing.v1.BooksOuterClass;
import java.util.Arrays;
import java.util.List;

/** The uses of a key. Only the client that sent a key can safely send it again. */
public final class FoundTransactions extends Value {
  private final List<TransactionView> transactions;
  private final String searched;

  FoundTransactions(BooksOuterClass.FoundTransactions wire) {
    transactions = Decode.each(wire.getTransactionsList(), TransactionView::new);
    searched = wire.getSearched();
  }

  /** Returns the transactions. Several clients can use the same key. */
  public List<TransactionView> transactions() {
    return transactions;
  }

  /** Returns a sentence that says whose keys were searched. The wording is not stable. */
  public String searched() {
    return searched;
  }

  @Override
  List<Object> fields() {
    return Arrays.asList(transactions, searched);
  }
}
