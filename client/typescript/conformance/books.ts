/** Shapes reports for the protocol, in which counts are JSON numbers. */

import type * as sdk from "../src/index.js";

export async function accountRows(pages: sdk.Pages<{ accountCount: bigint }>): Promise<object[]> {
  return (await pages.toArray()).map((row) => ({ ...row, accountCount: Number(row.accountCount) }));
}

export async function usage(client: sdk.Client, query: sdk.UsageQuery, options: sdk.PageOptions): Promise<object> {
  let progress = 0;
  const onProgress = ({ fraction }: sdk.ReportProgress) => {
    progress = fraction;
  };
  const pages = client.listUsage(query, { ...options, onProgress });
  const { openingBalance, closingBalance } = await pages.page();
  const rows = (await pages.toArray()).map((row) => ({
    ...row,
    transactionCount: Number(row.transactionCount),
    quantities: Object.fromEntries(Object.entries(row.quantities).map(([name, sum]) => [name, Number(sum)])),
  }));
  return { rows, openingBalance, closingBalance, progress };
}
