import { setTimeout as sleep } from "node:timers/promises";
import { checkSignal, FarthingError, hasKind } from "./errors.js";
import type { EventOptions } from "./options.js";
import type { Resolver } from "./resolver.js";
import type { Transport, Unary } from "./transport/transport.js";

const RETRY_MS = 250;

/** Polls for events until the signal aborts, the client closes or the consumer calls `return` or `throw`. */
export function follow<Request extends { afterSequence: bigint; ledger: number }, Reply, Event>(
  transport: Transport,
  resolver: Resolver,
  method: Unary<Request, Reply, { events: Event[]; lastSequence: bigint }>,
  buildRequest: () => Request,
  options: EventOptions,
): AsyncGenerator<Event, never> {
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  let finished = false;

  async function poll(request: Request) {
    checkSignal(options.signal);
    options.signal?.addEventListener("abort", stop);
    try {
      const remaining = await resolver.currencies([request], { ...options, signal: stopped.signal });
      return await transport.request(method, request, remaining);
    } catch (error) {
      if (finished) return undefined;
      if (!hasKind(error, "not_reachable", "overloaded", "deadline")) throw error;
      options.onRetry?.(error);
      return await sleep(RETRY_MS, undefined);
    } finally {
      options.signal?.removeEventListener("abort", stop);
    }
  }

  async function* generate(): AsyncGenerator<Event, void> {
    const request = buildRequest();
    while (!finished) {
      const page = await poll(request);
      if (!page) continue;
      for (const event of page.events) {
        if (finished) return;
        checkSignal(options.signal);
        if (transport.budget.closed) throw new FarthingError("closed", "the client is closed");
        yield event;
      }
      // After a failover, the node may be behind the cursor.
      if (page.lastSequence > request.afterSequence) request.afterSequence = page.lastSequence;
    }
  }

  const events = generate() as AsyncGenerator<Event, never>;
  // A generator queues these behind a pending `next`, which never settles on an idle ledger.
  for (const name of ["return", "throw"] as const) {
    const finish = events[name].bind(events);
    events[name] = (value: unknown) => {
      finished = true;
      stop();
      return finish(value as never);
    };
  }
  return events;
}
