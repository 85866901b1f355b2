// A receiver of webhooks that judges each request with the library of Standard Webhooks:
// node receiver.js PORT FOLDER. To FOLDER/requests it appends a line for each request, which says
// for each line of FOLDER/secrets whether that secret verifies it.
import { appendFileSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { Webhook } from "standardwebhooks";

const [port, folder] = process.argv.slice(2);

function verifies(secret, body, headers) {
  try {
    new Webhook(secret).verify(body, headers);
    return true;
  } catch {
    return false;
  }
}

createServer((request, response) => {
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk));
  request.on("end", () => {
    const body = Buffer.concat(chunks).toString();
    const secrets = readFileSync(`${folder}/secrets`, "utf8").trim().split("\n");
    const verified = secrets.map((secret) => verifies(secret, body, request.headers));
    const line = JSON.stringify({ id: request.headers["webhook-id"], verified, body });
    // The first newline ends what a killed predecessor left unfinished.
    appendFileSync(`${folder}/requests`, `\n${line}\n`);
    response.writeHead(204).end();
  });
}).listen(Number(port), "127.0.0.1");
