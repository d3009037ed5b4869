import { X509Certificate } from "node:crypto";
import * as http from "node:http";
import * as https from "node:https";
import { FarthingError, invalid, messageOf } from "../errors.js";
import type { Headers } from "../transport/connection.js";
import { checkApiKey, isLoopback } from "../transport/credentials.js";
import { lost } from "../transport/failure.js";
import type { PayoutsOptions } from "./types.js";

const RESPONSE_BYTES_MAX = 4 << 20;
/** Below the gateway's own limit, so that a request rarely meets a closing connection. */
const IDLE_MS = 10_000;

export interface HttpRequest {
  method: "GET" | "POST";
  /** What follows `/v1/payouts`. */
  path: string;
  headers?: Headers;
  body?: string;
}

export interface HttpResponse {
  status: number;
  retryAfterMs: number;
  body: string;
}

/** The URL is not quoted in errors, because it could hold a password. */
function baseUrl(gateway: string): URL {
  const url = URL.canParse(gateway) ? new URL(gateway) : undefined;
  if (!url || url.username || url.password || url.search || url.hash) {
    throw invalid("gateway must be a URL without credentials, query or fragment");
  }
  if (url.protocol === "https:" || (url.protocol === "http:" && isLoopback(url.hostname))) return url;
  throw invalid("gateway must be an https URL, or an http URL on loopback");
}

function trusted(ca: string | Uint8Array): Buffer {
  try {
    new X509Certificate(ca);
    return Buffer.from(ca);
  } catch (error) {
    throw new FarthingError("identity", `ca must be the contents of a PEM file: ${messageOf(error)}`);
  }
}

/** Connections to a gateway. They use no proxy and follow no redirect, so only the gateway sees the API key. */
export class Gateway {
  readonly url: string;
  readonly #usesTls: boolean;
  readonly #authorization: string;
  readonly #agent: http.Agent;

  constructor({ gateway, apiKey, ca }: PayoutsOptions) {
    const { protocol, origin, pathname } = baseUrl(gateway);
    this.url = `${origin}${pathname.replace(/\/$/, "")}/v1/payouts`;
    this.#usesTls = protocol === "https:";
    this.#authorization = `Bearer ${checkApiKey(apiKey)}`;
    const options = { keepAlive: true, timeout: IDLE_MS, ca: ca === undefined ? undefined : trusted(ca) };
    this.#agent = this.#usesTls ? new https.Agent(options) : new http.Agent(options);
  }

  /** Makes one attempt, and rejects with a `Failure`. */
  send({ method, path, headers, body }: HttpRequest, timeoutMs: number): Promise<HttpResponse> {
    return new Promise((resolve, reject) => {
      const options = { method, agent: this.#agent, headers: { ...headers, authorization: this.#authorization } };
      const request = (this.#usesTls ? https : http).request(this.url + path, options);
      let connected = false;
      const fail = (cause: unknown) => {
        clearTimeout(timer);
        request.destroy();
        // When several addresses of a host fail, the error has only a code.
        const message = messageOf(cause) || (cause as NodeJS.ErrnoException).code;
        reject(lost(`${this.url}: ${message}`).with({ doubt: connected }));
      };
      const timer = setTimeout(fail, timeoutMs, `no response in ${timeoutMs} ms`);
      request.on("error", fail);
      request.on("socket", (socket) => {
        connected = !socket.connecting;
        if (connected) return;
        socket.once(this.#usesTls ? "secureConnect" : "connect", () => {
          connected = true;
        });
      });
      request.on("response", (response) => {
        const chunks: Buffer[] = [];
        let bytes = 0;
        response.on("error", fail);
        response.on("data", (chunk: Buffer) => {
          bytes += chunk.length;
          if (bytes > RESPONSE_BYTES_MAX) fail(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`);
          else chunks.push(chunk);
        });
        response.on("end", () => {
          clearTimeout(timer);
          const retryAfterMs = Math.max(0, 1000 * Number(response.headers["retry-after"]) || 0);
          resolve({ status: response.statusCode ?? 0, retryAfterMs, body: Buffer.concat(chunks).toString() });
        });
      });
      request.end(body);
    });
  }

  /** Closes the idle connections, which may be as silent as the one that failed. */
  retire(): void {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy();
  }

  close(): void {
    this.#agent.destroy();
  }
}
