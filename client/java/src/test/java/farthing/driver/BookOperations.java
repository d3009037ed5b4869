package farthing.driver;

import farthing.client.Books;
import farthing.client.JournalQuery;
import farthing.client.LiabilityQuery;
import farthing.client.ReportAccounts;
import farthing.client.ReportProgress;
import farthing.client.ReportRange;
import farthing.client.UsagePage;
import farthing.client.UsageQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** The operations of the month-end reports. */
final class BookOperations {
  private BookOperations() {}

  static CompletableFuture<?> run(Books books, Input in) {
    return switch (in.text("op")) {
      case "list_periods" -> Driver.rows(in, books.periods(accounts(in), range(in)), row -> row);
      case "list_liabilities" -> Driver.rows(in, books.liabilities(liabilityQuery(in)), row -> row);
      case "list_usage" -> CompletableFuture.completedFuture(usage(books, in));
      case "list_journal" -> Driver.rows(in, books.journal(journalQuery(in)), line -> line);
      default ->
          CompletableFuture.completedFuture(
              books
                  .exportJournal(journalQuery(in), in.text("format"))
                  .withPageSize(in.integer("size"))
                  .stream()
                  .collect(Collectors.joining()));
    };
  }

  static ReportRange range(Input request) {
    Input in = request.object("range");
    return ReportRange.all()
        .withSince(in.text("since"))
        .withUntil(in.text("until"))
        .withPeriod(in.text("period"))
        .withTimeZone(in.text("time_zone"));
  }

  private static ReportAccounts accounts(Input request) {
    Input in = request.object("accounts");
    var grouped =
        switch (in.text("group_by")) {
          case "", "ledger" -> ReportAccounts.byLedger();
          case "code" -> ReportAccounts.byCode();
          case "name" -> ReportAccounts.byName(in.integer("name_depth"));
          case "account" -> ReportAccounts.byAccount();
          default -> throw new IllegalArgumentException("unknown grouping " + in.text("group_by"));
        };
    var accounts =
        grouped
            .withNamePrefix(in.text("name_prefix"))
            .withLedger(in.number("ledger"))
            .withCode(in.integer("code"))
            .withAccountKey(in.text("account_key"));
    return in.has("account") ? accounts.withAccount(in.text("account")) : accounts;
  }

  private static LiabilityQuery liabilityQuery(Input in) {
    return LiabilityQuery.of(accounts(in))
        .withAsOf(in.text("as_of"))
        .withTimeZone(in.text("time_zone"));
  }

  private static JournalQuery journalQuery(Input in) {
    var query = JournalQuery.of(accounts(in), range(in));
    query = in.flag("include_opening") ? query.withOpeningEntry() : query;
    return in.has("decimals") ? query.withDecimals(in.integer("decimals")) : query;
  }

  private static Object usage(Books books, Input in) {
    var query =
        UsageQuery.of(accounts(in), range(in))
            .withMetadataKeys(in.texts("metadata_keys", key -> key))
            .withSpenderPrefix(in.text("spender_prefix"));
    query = in.flag("by_booking_time") ? query.withBookingTime() : query;
    query = in.flag("only_paid_quantities") ? query.withOnlyPaidQuantities() : query;
    query = in.flag("by_transaction") ? query.withTransactions() : query;
    query = in.flag("by_spender") ? query.withSpenders() : query;
    int size = in.integer("size");
    UsagePage first = books.usagePages(query).withPageSize(size).page("").join().rows().get(0);
    List<ReportProgress> progress = new ArrayList<>();
    var rows = books.withProgress(progress::add).usage(query).withPageSize(size).stream().toList();
    return Map.of(
        "rows",
        rows,
        "opening_balance",
        first.openingBalance(),
        "closing_balance",
        first.closingBalance(),
        "progress",
        progress.get(progress.size() - 1).fraction());
  }
}
