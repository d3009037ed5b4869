import * as grpc from "@grpc/grpc-js";
import { Connection } from "./connection.js";
import type { Credentials } from "./credentials.js";
import { asFailure, Failure } from "./failure.js";
import { timeouts } from "./timeouts.js";

const STATUS_PATHS = { node: "/farthing.v1.Admin/Status", edge: "/farthing.edge.v1.Edge/Status" };

/** Opens connections with the client's identity, and closes those that remain. */
export class Dialer {
  readonly #open = new Set<Connection>();
  /** Connections whose first probe timed out. On a slow link, the next probe finds their handshakes further along. */
  readonly #slow = new Map<string, Connection>();
  #closed = false;

  constructor(readonly credentials: Credentials) {}

  /** Connects and returns the result of `probe`. Rejects with a `Failure`. */
  async open<T>(
    address: string,
    role: "node" | "edge",
    metadata: grpc.Metadata,
    probe: (connection: Connection) => Promise<T>,
  ): Promise<T> {
    if (this.#closed) throw new Failure("closed", "the client is closed");
    const server = `${role} ${address}`;
    const started = this.#slow.get(server);
    this.#slow.delete(server);
    const connection = started ?? this.#dial(address, role, metadata);
    try {
      return await probe(connection);
    } catch (error) {
      const failure = asFailure(error);
      if (failure.kind === "deadline" && !started && !this.#slow.has(server)) this.#keep(server, connection);
      else connection.close();
      throw failure;
    }
  }

  close(): void {
    this.#closed = true;
    for (const connection of this.#open) connection.close();
  }

  #keep(server: string, connection: Connection): void {
    this.#slow.set(server, connection);
    setTimeout(() => {
      if (this.#slow.get(server) !== connection || connection.isReady) return;
      this.#slow.delete(server);
      connection.close();
    }, timeouts.attemptMs).unref();
  }

  #dial(address: string, role: "node" | "edge", metadata: grpc.Metadata): Connection {
    this.credentials.checkServer(address, role);
    const client = new grpc.Client(`dns:${address}`, this.credentials.load(), {
      "grpc.ssl_target_name_override": `${role}.farthing.internal`,
      // A retry inside gRPC would hide an attempt with an unknown outcome.
      "grpc.enable_retries": 0,
      "grpc.enable_channelz": 0,
      "grpc.enable_http_proxy": 0,
      "grpc.service_config_disable_resolution": 1,
      "grpc.use_local_subchannel_pool": 1,
      "grpc.max_receive_message_length": 64 << 20,
      "grpc-node.flow_control_window": 4 << 20,
    });
    const connection: Connection = new Connection(address, STATUS_PATHS[role], client, metadata, () =>
      this.#open.delete(connection),
    );
    this.#open.add(connection);
    return connection;
  }
}
