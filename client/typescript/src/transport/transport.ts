import { knownFields, listOf, text } from "../checks.js";
import { invalid } from "../errors.js";
import { uuid } from "../ids.js";
import type { CallOptions, ClientOptions } from "../options.js";
import { Batcher, type Budget, checkDeadline, type Method, newBudget, type Part } from "./batcher.js";
import { isAddress } from "./connection.js";
import { Credentials } from "./credentials.js";
import { Dialer } from "./dialer.js";
import { type Route, Router } from "./router.js";

export interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

export interface Unary<Request, Reply, Result> extends Method<Reply, Result> {
  request: Codec<Request>;
}

export function sendUnary<Reply>(
  name: string,
  reply: Codec<Reply>,
  protoPackage = "farthing.v1",
): Method<Reply, unknown>["send"] {
  const path = `/${protoPackage}.${name}`;
  return async (connection, bytes, _, timeoutMs, headers) =>
    reply.decode(await connection.unary(path, bytes, timeoutMs, headers));
}

export function unary<Request, Reply, Result>(
  name: string,
  request: Codec<Request>,
  reply: Codec<Reply>,
  read: (reply: Reply, count: number) => Result,
  protoPackage?: string,
): Unary<Request, Reply, Result> {
  return {
    request,
    send: sendUnary(name, reply, protoPackage),
    read: (decoded, _, { part }) => read(decoded, part.count),
  };
}

export function endpoint(value: unknown, field: string): string {
  const address = text(value, field).trim();
  if (!isAddress(address)) throw invalid(`${field}: expected host:port, found ${JSON.stringify(address)}`);
  return address;
}

const OPTIONS = new Set([
  "endpoints",
  "identity",
  "pem",
  "apiKey",
  "meteringEdge",
  "clusterId",
  "deadlineMs",
  "queueBytes",
  "onUnsettled",
]);

/** A client's connections and queues. Each method has its own queue, so slow reads never hold up writes. */
export class Transport {
  readonly dialer: Dialer;
  readonly budget: Budget;
  readonly #router: Router;
  readonly #batchers = new Map<Route, Map<object, { close(): void }>>();

  constructor(options: ClientOptions) {
    knownFields(options, "the options", OPTIONS);
    const { endpoints, clusterId } = options;
    if (!endpoints?.length) throw invalid("endpoints must have at least one host:port");
    const addresses = listOf(endpoint, 64)(
      typeof endpoints === "string" ? endpoints.split(",") : endpoints,
      "endpoints",
    );
    this.dialer = new Dialer(new Credentials(options));
    for (const address of addresses) this.dialer.credentials.checkServer(address, "node");
    this.budget = newBudget(options);
    this.#router = new Router(
      [...new Set(addresses)],
      this.dialer,
      clusterId === undefined ? undefined : uuid(clusterId, "clusterId"),
    );
  }

  call<Reply, Result>(
    method: Method<Reply, Result>,
    part: Part,
    options: CallOptions,
    route: Route = this.#router,
  ): Promise<Result> {
    let batcher = this.#batchers.get(route)?.get(method) as Batcher<Reply, Result> | undefined;
    if (!batcher) {
      batcher = new Batcher(method, route, this.budget);
      this.#batchers.set(route, (this.#batchers.get(route) ?? new Map()).set(method, batcher));
    }
    return batcher.call(part, options);
  }

  /** Makes a call that has a request to itself. */
  request<Request, Reply, Result>(
    method: Unary<Request, Reply, Result>,
    request: NoInfer<Request>,
    options: CallOptions,
    count = 1,
    route?: Route,
  ): Promise<Result> {
    return this.call(
      method,
      { bytes: method.request.encode(request).finish(), count, weight: count, alone: true },
      options,
      route,
    );
  }

  /** Gives each step of a call what remains of its deadline. */
  countdown({ deadlineMs = this.budget.deadlineMs, signal, traceparent }: CallOptions) {
    const until = performance.now() + checkDeadline(deadlineMs);
    return (maxMs = deadlineMs): CallOptions => ({
      deadlineMs: Math.min(maxMs, until - performance.now()),
      signal,
      traceparent,
    });
  }

  close(): void {
    this.budget.closed = true;
    for (const batchers of this.#batchers.values()) {
      for (const batcher of batchers.values()) batcher.close();
    }
    this.dialer.close();
  }
}
