import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { Metadata } from "@grpc/grpc-js";
import type { Connection } from "../src/transport/connection.js";
import { Credentials } from "../src/transport/credentials.js";
import { Dialer } from "../src/transport/dialer.js";
import { timeouts } from "../src/transport/timeouts.js";
import { AssessReply } from "../src/wire/farthing/edge/v1/risk.js";
import { PATIENCE_MS, start } from "./node.js";

/** A TCP relay whose `sockets` carry the responses. */
async function relay(t: TestContext, upstream: string, opened?: Promise<unknown>) {
  const sockets: Socket[] = [];
  const server = createServer(async (client) => {
    const node = connect(Number(upstream.split(":")[1]), "127.0.0.1");
    sockets.push(node);
    node.on("error", () => client.destroy()).on("close", () => client.destroy());
    client.on("error", () => node.destroy());
    await opened;
    client.pipe(node).pipe(client);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, sockets };
}

test("a slow handshake outlives its first probe", async (t) => {
  const gate = new EventTarget();
  const { address, sockets } = await relay(t, (await start(t)).address, once(gate, "open"));
  const dialer = new Dialer(new Credentials({ endpoints: address }));
  t.after(() => dialer.close());
  const open = (timeoutMs: number) =>
    dialer.open(address, "node", new Metadata(), (link: Connection) => link.status(timeoutMs));
  await assert.rejects(open(200), { kind: "deadline" });
  gate.dispatchEvent(new Event("open"));
  await open(PATIENCE_MS);
  assert.equal(sockets.length, 1);
});

test("a silent connection is replaced even if every deadline is short", { timeout: PATIENCE_MS }, async (t) => {
  const { client, address, serve } = await start(t);
  serve("edge.v1.Payments/Assess", AssessReply, {});
  const link = await relay(t, address);
  const edge = client.edge(link.address);
  await edge.assess([]);
  link.sockets[0]?.unpipe();
  timeouts.probeMs = 100;
  while (link.sockets.length === 1 && !t.signal.aborted)
    await Promise.allSettled([edge.assess([], { deadlineMs: 50 })]);
  timeouts.probeMs = PATIENCE_MS;
  assert.deepEqual(await edge.assess([]), []);
});
