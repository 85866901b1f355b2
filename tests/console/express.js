// A receiver on Express with its default body limit. It prints its port, and GET says what it got.
import express from "express";

const got = { batches: [], statuses: [] };
const app = express().set("env", "test");
app.get("/", (request, response) => response.json(got));
app.use((request, response, next) => {
  response.on("finish", () => got.statuses.push(response.statusCode));
  next();
});
app.post("/", express.json(), (request, response) => {
  got.batches.push(request.body.data.map((event) => event.sequence));
  response.sendStatus(204);
});
const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));
