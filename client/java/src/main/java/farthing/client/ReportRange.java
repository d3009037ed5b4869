package farthing.client;

import farthing.v1.BooksOuterClass;
import java.time.Instant;
import java.time.YearMonth;

/**
 * A span of time and its periods. As text, a time is a month ("2026-12"), a day ("2026-12-01") or a
 * local time ("2026-12-01T08:00") in the range's time zone, an RFC 3339 time with an offset, or a
 * timestamp. Each {@code with} method returns a copy.
 */
public final class ReportRange {
  final BooksOuterClass.ReportRange wire;

  private ReportRange(BooksOuterClass.ReportRange.Builder builder) {
    wire = builder.build();
  }

  /** Covers the time from the first transfer until now. */
  public static ReportRange all() {
    return new ReportRange(BooksOuterClass.ReportRange.newBuilder());
  }

  /** Covers one month in the range's time zone. */
  public static ReportRange of(YearMonth month) {
    return all().withSince(month.toString()).withUntil(month.toString());
  }

  /** Sets the start, which is included. */
  public ReportRange withSince(String time) {
    return new ReportRange(wire.toBuilder().setSince(Check.text(time)));
  }

  /** Sets the start, which is included. */
  public ReportRange withSince(Instant time) {
    return withSince(Long.toString(Check.timestamp(time)));
  }

  /** Sets the end. A month or day is included in full, and any other time is excluded. */
  public ReportRange withUntil(String time) {
    return new ReportRange(wire.toBuilder().setUntil(Check.text(time)));
  }

  /** Sets the end, which is excluded. */
  public ReportRange withUntil(Instant time) {
    return withUntil(Long.toString(Check.timestamp(time)));
  }

  /** Divides the range by "hour", "day" or "month", into at most 10,000 periods. */
  public ReportRange withPeriod(String period) {
    return new ReportRange(wire.toBuilder().setPeriod(Check.text(period)));
  }

  /** Sets an IANA time zone, such as "Europe/Berlin". The default is UTC. */
  public ReportRange withTimeZone(String zone) {
    return new ReportRange(wire.toBuilder().setTimeZone(Check.text(zone)));
  }
}
