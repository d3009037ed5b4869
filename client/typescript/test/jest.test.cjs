const { createServer } = require("node:http");
const { once } = require("node:events");
const grpc = require("@grpc/grpc-js");
const { Client, FarthingError, KeyConflictError, Payouts } = require("@farthing/client");

const deadlineMs = 120_000;
jest.setTimeout(deadlineMs);

test("a gRPC call works inside Jest's sandbox", async () => {
  const server = new grpc.Server();
  const port = await new Promise((resolve) =>
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
  );
  const client = new Client({ endpoints: `127.0.0.1:${port}`, deadlineMs });
  const error = await client.identify().catch((caught) => caught);
  client.close();
  server.forceShutdown();
  expect(error).toBeInstanceOf(FarthingError);
  expect(error.reason).toBe("UNIMPLEMENTED");
});

test("an HTTP call works inside Jest's sandbox", async () => {
  const server = createServer((_, response) => response.writeHead(409).end('{"code": "key_conflict"}'));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const apiKey = `fk_${"0".repeat(16)}_${"0".repeat(64)}`;
  const payouts = new Payouts({ gateway: `http://127.0.0.1:${server.address().port}`, apiKey, deadlineMs });
  const error = await payouts.create({ key: "k" }).catch((caught) => caught);
  payouts.close();
  server.close();
  expect(error).toBeInstanceOf(KeyConflictError);
});
