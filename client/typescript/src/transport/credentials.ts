import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { object, text } from "../checks.js";
import { invalid, messageOf } from "../errors.js";
import type { ClientOptions, PemIdentity } from "../options.js";
import { Failure } from "./failure.js";

export function checkApiKey(key: unknown): string {
  if (typeof key === "string" && /^fk_[\da-fA-F]{16}_[\da-fA-F]{64}$/.test(key)) return key;
  throw invalid("apiKey is malformed: expected a key from `farthing api-key create`");
}

export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "[::1]" || (isIPv4(host) && host.startsWith("127."));
}

/** A client's certificate and API key. Private fields keep the secrets out of logs. */
export class Credentials {
  readonly usesTls: boolean;
  readonly #directory: string;
  readonly #pem: PemIdentity | undefined;
  readonly #apiKey: string | undefined;
  #principal: string | undefined;

  constructor({ identity, pem, apiKey }: ClientOptions) {
    this.#directory = text(identity || "", "identity");
    if (this.#directory.includes("-----BEGIN")) throw invalid("identity is a directory: pass PEM texts as pem");
    if (pem !== undefined) object(pem, "pem");
    if (identity && pem) throw invalid("set either identity or pem");
    this.#pem = pem;
    this.#apiKey = apiKey === undefined ? undefined : checkApiKey(apiKey);
    this.usesTls = Boolean(identity || pem);
  }

  /** The metadata of every call to a node. */
  metadata(): grpc.Metadata {
    const metadata = new grpc.Metadata();
    if (this.#apiKey) metadata.set("farthing-api-key", this.#apiKey);
    return metadata;
  }

  /** Refuses a server that would ignore the API key, or get it unencrypted. */
  checkServer(address: string, role: "node" | "edge"): void {
    if (!this.#apiKey) return;
    if (role === "edge") throw new Failure("invalid", "edges do not accept API keys");
    if (!this.usesTls && !isLoopback(address.replace(/:\d+$/, ""))) {
      throw new Failure("invalid", `an API key needs TLS to reach ${address}: set identity or pem`);
    }
  }

  /** Reads the identity for a new connection. */
  load(): grpc.ChannelCredentials {
    if (!this.usesTls) return grpc.credentials.createInsecure();
    try {
      const [ca, certificate] = [this.#read("ca"), this.#read("certificate")];
      // TLS silently skips a CA certificate that it cannot parse.
      new X509Certificate(ca);
      const credentials = grpc.credentials.createSsl(ca, this.#read("key"), certificate);
      this.#pin(new X509Certificate(certificate));
      return credentials;
    } catch (error) {
      const source = this.#directory || "memory";
      throw new Failure("identity", `cannot use the certificate in ${source}: ${messageOf(error)}`);
    }
  }

  #read(name: keyof PemIdentity): Buffer {
    const pem = this.#pem ? Buffer.from(this.#pem[name] ?? "") : readFileSync(join(this.#directory, `${name}.pem`));
    if (!pem.includes("-----BEGIN")) throw new Error(`${this.#pem ? name : `${name}.pem`} is not in PEM format`);
    return pem;
  }

  /** Idempotency keys belong to a principal, so a retry as another one would pay again. */
  #pin({ subjectAltName = "" }: X509Certificate): void {
    const principal = /URI:spiffe:\/\/[^/]+\/([^,]+)/.exec(subjectAltName)?.[1];
    this.#principal ??= principal;
    if (principal !== this.#principal) {
      throw new Error(`its principal is ${principal ?? "missing"}, but this client's is ${this.#principal}`);
    }
  }
}
