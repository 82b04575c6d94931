import { once } from 'node:events';
import {
  createServer,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { text } from 'node:stream/consumers';
import {
  Metadata,
  Server,
  ServerCredentials,
  status,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type sendUnaryData,
} from '@grpc/grpc-js';
import { rawDyno, type TestDyno } from './dynos.ts';

export const encode = (value: string): Buffer => Buffer.from(value);
export const decode = (bytes: Buffer): string => bytes.toString();

export async function answerOf(
  stream: ClientHttp2Stream,
): Promise<{ status: number; headers: IncomingHttpHeaders; body: string }> {
  const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
  return { status: Number(headers[':status']), headers, body: await text(stream) };
}

export function resetCodeOf(stream: ClientHttp2Stream): Promise<number | undefined> {
  return new Promise((resolve) =>
    stream
      .on('error', () => {})
      .on('close', () => resolve(stream.rstCode))
      .resume(),
  );
}

/** A dyno that speaks only cleartext HTTP/2. */
export function http2Dyno(
  onStream: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void,
): Promise<TestDyno> {
  const server = createServer();
  server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) =>
    onStream(
      stream.on('error', () => {}),
      headers,
    ),
  );
  return rawDyno((socket) => server.emit('connection', socket));
}

/** A gRPC server. `/Echo/One` answers in capitals, and `/Echo/Many` echoes a stream. `events` lists how streams ended. */
export async function grpcDyno(): Promise<Disposable & { port: number; events: string[] }> {
  const server = new Server();
  const events: string[] = [];
  const one = (call: ServerUnaryCall<string, string>, done: sendUnaryData<string>): void => {
    if (call.request === 'nothing') return done({ code: status.NOT_FOUND, details: 'Nothing – at all' });
    const trailers = new Metadata();
    for (const value of call.metadata.get('note-bin')) trailers.add('note-bin', value);
    done(null, call.request.toUpperCase(), trailers);
  };
  const many = (call: ServerDuplexStream<string, string>): void => {
    let last = '';
    call.on('data', (message: string) => call.write((last = message)));
    call.on('end', () => call.end()).on('cancelled', () => events.push(`cancelled after ${last}`));
  };
  server.register('/Echo/One', one, encode, decode, 'unary');
  server.register('/Echo/Many', many, encode, decode, 'bidi');
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    ),
  );
  return { port, events, [Symbol.dispose]: () => server.forceShutdown() };
}
