// Reads the body of a webhook. The body is untrusted, because its signature is not yet verified.
import { PARSED_BODY, type HeaderList } from '../http/webhook.js';

/** The largest body that is accepted. Rollcall sends at most 1 MiB. */
const BODY_BYTES_MAX = 4 << 20;

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
export type NodeRequest = Chunks & {
  headers: HeaderList;
  readableEnded?: boolean;
  body?: unknown;
  rawBody?: unknown;
};
export type NodeResponse = {
  statusCode: number;
  setHeader?(name: string, value: string): unknown;
  end(text?: string): unknown;
};

/** Reads the body. Stops reading and returns null once the body exceeds the size limit. */
async function readBody(body: Chunks): Promise<Uint8Array | null> {
  const chunks = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

export async function readFetchBody(request: Request): Promise<Uint8Array | null> {
  if (request.bodyUsed) throw new TypeError(PARSED_BODY);
  return readBody((request.body ?? []) as unknown as Chunks);
}

export async function readNodeBody(request: NodeRequest): Promise<Uint8Array | null> {
  if (Buffer.isBuffer(request.body)) return request.body;
  // Some platforms, such as Firebase, parse every body and keep the signed bytes in `rawBody`.
  const { rawBody } = request;
  if (Buffer.isBuffer(rawBody)) return readBody([rawBody]);
  if (typeof rawBody === 'string' && rawBody) return readBody([Buffer.from(rawBody)]);
  if (request.readableEnded) throw new TypeError(PARSED_BODY);
  return readBody(request);
}
