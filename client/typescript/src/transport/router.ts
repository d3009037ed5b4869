import { setTimeout as sleep } from "node:timers/promises";
import type { Metadata } from "@grpc/grpc-js";
import { formatId } from "../ids.js";
import { Role, StatusReply } from "../wire/farthing/v1/admin.js";
import { type Connection, isAddress } from "./connection.js";
import type { Dialer } from "./dialer.js";
import { Failure } from "./failure.js";
import { timeouts } from "./timeouts.js";

const CLUSTER_ID = "farthing-cluster-id";
const MEMBERS_MAX = 64;
const REFRESH_MS = 10_000;
/** The head start of other nodes over one that just failed or knows no leader. */
const PENALTY_MS = 100;
const SEARCH_INTERVAL_MS = 50;

/** Where a batcher sends its requests. */
export interface Route<Via = Connection> {
  readonly endpoints: readonly string[];
  /** The connection to use now, if there is one. */
  current(): Via | undefined;
  /** Sends no write, so its failure leaves no doubt. */
  connect(): Promise<void>;
}

type Node = { connection: Connection; status: StatusReply };

/** Keeps a connection to the leader, or else to a node that forwards to it. */
export class Router implements Route {
  readonly #metadata: Metadata;
  #members: string[] = [];
  #connection: Connection | undefined;
  #search: Promise<void> | undefined;
  #searchAt = 0;
  #refreshAt = 0;
  #probeMs = timeouts.probeMs;

  constructor(
    readonly endpoints: readonly string[],
    private readonly dialer: Dialer,
    private clusterId: string | undefined,
  ) {
    this.#metadata = dialer.credentials.metadata();
    if (clusterId) this.#metadata.set(CLUSTER_ID, clusterId);
  }

  current(): Connection | undefined {
    const connection = this.#connection;
    if (!connection?.isReady) return undefined;
    if (performance.now() > this.#refreshAt) {
      this.#refreshAt = performance.now() + REFRESH_MS;
      this.#refresh(connection).catch(() => connection.retire());
    }
    return connection;
  }

  connect(): Promise<void> {
    this.#search ??= this.#find().finally(() => {
      this.#search = undefined;
      this.#searchAt = performance.now() + SEARCH_INTERVAL_MS;
    });
    return this.#search;
  }

  async #find(): Promise<void> {
    const previous = this.#connection;
    previous?.retire();
    await sleep(Math.max(0, this.#searchAt - performance.now()));
    const addresses = [...new Set([...this.endpoints, ...this.#members])];
    const probes = new Map(addresses.map((address) => [address, this.#open(address)]));
    const ranked = [...probes].map(async ([address, probe]) => {
      const node = await probe;
      return address === previous?.address || !node.status.leaderId ? sleep(PENALTY_MS, node) : node;
    });
    const first = await Promise.any(ranked).catch((error: AggregateError) => {
      throw this.#explain(error.errors);
    });
    const { connection, status } = await this.#preferLeader(first, probes);
    this.#connection?.retire();
    this.#connection = connection;
    // An election may be about to end.
    this.#refreshAt = performance.now() + (status.role === Role.LEADER ? REFRESH_MS : timeouts.probeMs);
    for (const probe of probes.values()) {
      probe.then(
        (node) => node.connection !== connection && node.connection.retire(),
        () => {},
      );
    }
  }

  async #refresh(connection: Connection): Promise<void> {
    const best = (await this.#preferLeader(await this.#probe(connection))).connection;
    if (best === connection) return;
    if (this.#connection === connection) this.#connection = best;
    else best.retire();
    connection.retire();
  }

  async #preferLeader(node: Node, probes?: Map<string, Promise<Node>>): Promise<Node> {
    const { role, leaderAddress } = node.status;
    if (role === Role.LEADER || !isAddress(leaderAddress)) return node;
    return (probes?.get(leaderAddress) ?? this.#open(leaderAddress)).catch(() => node);
  }

  #open(address: string): Promise<Node> {
    return this.dialer.open(address, "node", this.#metadata, (connection) => this.#probe(connection));
  }

  async #probe(connection: Connection): Promise<Node> {
    const status = StatusReply.decode(await connection.status(this.#probeMs));
    if (status.role === Role.STARTING) {
      throw new Failure("not_reachable", `${connection.address}: the node is starting`, "STARTING").with({
        retry: true,
      });
    }
    const found = formatId(status.clusterId);
    this.clusterId ??= found;
    if (found !== this.clusterId) {
      throw new Failure(
        "cluster_mismatch",
        `${connection.address} belongs to cluster ${found}, expected ${this.clusterId}`,
      );
    }
    this.#metadata.set(CLUSTER_ID, found);
    const members = status.members.map((member) => member.clientAddress).filter(isAddress);
    if (members.length > 0) this.#members = members.slice(0, MEMBERS_MAX);
    return { connection, status };
  }

  #explain(failures: Failure[]): Failure {
    // From this network, a member's own address may lead to something else. Only an endpoint's refusal is final.
    const configured = failures.slice(0, this.endpoints.length);
    const refusal = configured.find(({ retry, kind }) => !retry || kind === "overloaded");
    if (refusal) return refusal.with({ doubt: false, split: false });
    // The probe includes the handshakes, which take several round trips on a slow link.
    const slow = configured.some(({ kind }) => kind === "deadline");
    this.#probeMs = slow ? Math.min(this.#probeMs * 2, timeouts.attemptMs) : timeouts.probeMs;
    const dropped = failures.some(
      ({ kind, reason, message }) =>
        kind !== "deadline" && !reason && !/connect E[A-Z]+|resolution failed/.test(message),
    );
    const causes = failures.map(({ message }) => message);
    if (dropped && !this.dialer.credentials.usesTls)
      causes.push("if the cluster uses TLS, set `identity` to a certificate directory");
    return new Failure("not_reachable", `no node is reachable: ${causes.join("; ")}`).with({ retry: true });
  }
}
