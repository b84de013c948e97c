// @ts-nocheck
const { promisify } = require("node:util");
const grpc = require("@grpc/grpc-js");
const loader = require("@grpc/proto-loader");

const { Probe } = grpc.loadPackageDefinition(loader.loadSync("probe.proto")).doors.v1;
const probe = new Probe(process.argv[2], grpc.credentials.createInsecure());
const token = new grpc.Metadata();
token.set("authorization", "Bearer ann");

function send(call, ...texts) {
  texts.forEach(text => call.write({ text }));
  return call.end();
}

async function main() {
  const ask = promisify(probe.ask.bind(probe));
  const answers = [
    await ask({ text: "a" }, token, { deadline: Date.now() + 60_000 }),
    ...await probe.download({ text: "b" }, token).toArray(),
    await promisify(done => send(probe.upload(token, done), "c", "d"))(),
    ...await send(probe.converse(token), "e", "f").toArray(),
  ];
  console.log(...answers.map(answer => answer.text));
  await ask({ text: "fail" }, token).catch(error => console.log(grpc.status[error.code], error.details, ...error.metadata.get("tray")));
}

main().finally(() => probe.close());
