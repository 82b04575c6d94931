/* Strangers flood an agent's mesh port. The agent runs under a cap on memory. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { makeCertificate } from '../../agent/hosts/mesh/certificate.ts';
import { FRAME, writeHeader } from '../../agent/hosts/mesh/frames.ts';
import { identityFromSeed } from '../../agent/hosts/mesh/identity.ts';
import { PROTOCOL } from '../../agent/hosts/mesh/protocols.ts';
import { AgentProcess, WITHOUT_DOCKER } from '../../scripts/lib/agent-process.ts';
import { builtLauncher } from '../../scripts/lib/built-kith.ts';
import { eventually } from '../helpers/eventually.ts';
import { startPeer } from '../hosts/mesh/peers.ts';

const MIB = 1024 * 1024;
/** An agent that takes this much more than at its start crashes. */
const CAP_BYTES = 256 * MIB;
const GROWTH_BYTES_MAX = 128 * MIB;
const STRANGERS_MAX = 16;
const YAMUX = { data: 0, window: 1, ping: 2 };
const [SYN, RST] = [1, 8];
const MULTISTREAM = line('/multistream/1.0.0');
const certificate = await makeCertificate(await identityFromSeed(Buffer.alloc(32, 7)));

function line(text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length + 1), Buffer.from(`${text}\n`)]);
}

/** @see https://github.com/hashicorp/yamux/blob/master/spec.md */
function header(type: number, flags: number, stream: number, length: number): Buffer {
  const bytes = Buffer.of(0, type, 0, flags, ...Buffer.alloc(8));
  bytes.writeUInt32BE(stream, 4);
  bytes.writeUInt32BE(length, 8);
  return bytes;
}

function data(stream: number, bytes: Buffer, flags = 0): Buffer {
  return Buffer.concat([header(YAMUX.data, flags, stream, bytes.length), bytes]);
}

function flowFrame(type: number, payload: Buffer = Buffer.alloc(0)): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), payload]);
  writeHeader(bytes, type, payload.length);
  return bytes;
}

function repeated(part: Buffer, bytes = 60_000): Buffer {
  return Buffer.alloc(bytes - (bytes % part.length), part);
}

/** Writes without reading, until the parts run out or the agent hangs up. */
async function send(socket: Socket, count: number, part: (index: number) => Buffer): Promise<void> {
  for (let index = 0; index < count && !socket.destroyed; index += 1)
    await new Promise((resolve) => socket.write(part(index), resolve));
}

/** Sends the bytes, and waits until the agent gives this answer or hangs up. */
async function ask(socket: Socket, answer: string | Buffer, bytes: Buffer): Promise<void> {
  let heard = Buffer.alloc(0);
  socket.write(bytes);
  await eventually(() => {
    heard = Buffer.concat([heard, socket.read() ?? Buffer.alloc(0)]);
    return heard.includes(answer) || socket.destroyed;
  });
}

class Stranger {
  readonly #port: number;
  readonly #sockets: Socket[] = [];

  constructor(port: number) {
    this.#port = port;
  }

  plain(): Socket {
    return this.#keep(connect(this.#port, '127.0.0.1'));
  }

  async secure(muxer = '/yamux/1.0.0'): Promise<Socket> {
    const socket = this.plain();
    await ask(socket, '/tls/1.0.0', Buffer.concat([MULTISTREAM, line('/tls/1.0.0')]));
    const secure = connectTls({ socket, ...certificate, rejectUnauthorized: false, ALPNProtocols: [muxer] });
    await once(this.#keep(secure), 'secureConnect');
    return secure;
  }

  /** Opens stream 1. */
  async speak(protocol: string): Promise<Socket> {
    const socket = await this.secure();
    await ask(socket, protocol, data(1, Buffer.concat([MULTISTREAM, line(protocol)]), SYN));
    return socket;
  }

  leave(): void {
    for (const socket of this.#sockets.toReversed()) socket.destroy();
  }

  #keep<S extends Socket>(socket: S): S {
    this.#sockets.push(socket.on('error', () => socket.destroy()));
    return socket;
  }
}

/** Sends a membership check that is this CBOR, and waits until the agent rejects it. */
async function sendProof(stranger: Stranger, proof: Buffer): Promise<void> {
  const socket = await stranger.speak(PROTOCOL.standing);
  const size = 60_000;
  for (let at = 0; at < proof.length; at += size) {
    const frames = [flowFrame(FRAME.data, proof.subarray(at, at + size)), flowFrame(FRAME.ping)];
    await ask(socket, flowFrame(FRAME.pong), data(1, Buffer.concat(frames)));
  }
  await ask(socket, header(YAMUX.window, RST, 1, 0), data(1, flowFrame(FRAME.end)));
}

function times(count: number, act: () => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: count }, act));
}

const FLOODS: Record<string, (stranger: Stranger) => Promise<unknown>> = {
  'a frame of 4 GiB': async (stranger) => {
    const socket = await stranger.secure();
    socket.write(header(YAMUX.data, SYN, 1, 2 ** 32 - 1));
    await send(socket, 512, () => Buffer.alloc(MIB));
  },
  'an unfinished frame of 16 MiB on each connection': (stranger) =>
    times(STRANGERS_MAX, async () => {
      const socket = await stranger.secure();
      socket.write(header(YAMUX.data, SYN, 1, 16 * MIB));
      await send(socket, 15, () => Buffer.alloc(MIB));
    }),
  'thousands of streams': (stranger) =>
    times(STRANGERS_MAX, async () => {
      const questions = Buffer.concat([MULTISTREAM, repeated(line('ls'))]);
      await send(await stranger.secure(), 8_000, (index) => data(2 * index + 1, questions, SYN));
    }),
  "yamux's pings, whose answers it does not read": (stranger) =>
    times(STRANGERS_MAX, async () => {
      await send(await stranger.secure(), 2_000, () => repeated(header(YAMUX.ping, SYN, 0, 0)));
    }),
  'pings in a join request, whose answers it does not read': (stranger) =>
    times(STRANGERS_MAX, async () => {
      await send(await stranger.speak(PROTOCOL.join), 2_000, () => data(1, repeated(flowFrame(FRAME.ping))));
    }),
  'hundreds of connections that never start a handshake': (stranger) =>
    times(190, () =>
      send(stranger.plain(), 500, (index) => (index === 0 ? MULTISTREAM : repeated(line('ls')))),
    ),
  'hundreds of connections that never choose a muxer': (stranger) =>
    times(190, async () => {
      const socket = await stranger.secure('libp2p');
      await send(socket, 500, (index) => (index === 0 ? MULTISTREAM : repeated(line('ls'))));
    }),
  'a membership check with two million empty maps': (stranger) => {
    const count = 2_000_000;
    const head = Buffer.concat([Buffer.from('a1636f70739a', 'hex'), Buffer.alloc(4)]);
    head.writeUInt32BE(count, 6);
    return sendProof(stranger, Buffer.concat([head, Buffer.alloc(count, 0xa0)]));
  },
};

function memoryOf(agent: AgentProcess, field: 'VmData' | 'VmHWM'): number {
  const status = readFileSync(`/proc/${agent.child.pid}/status`, 'utf8');
  return 1024 * Number(new RegExp(`${field}:\\s*(\\d+)`).exec(status)?.[1]);
}

test.for(Object.entries(FLOODS))('a stranger cannot make an agent grow with %s', async ([, flood]) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kith-strangers-'));
  // The V8 flags of other tests put off collections.
  const program = process.env['KITH_PROGRAM'] ?? builtLauncher();
  const agent = await AgentProcess.start({
    dir: join(folder.path, 'ash'),
    name: 'ash',
    env: WITHOUT_DOCKER,
    program,
  });
  // A flood that works may outlast the test.
  onTestFinished(() => agent.killHost());
  const { mesh, peer } = agent.ready;
  const port = Number(/tcp\/(\d+)/.exec(mesh.join())?.[1]);
  const stranger = new Stranger(port);
  try {
    execFileSync('prlimit', [
      `--pid=${agent.child.pid}`,
      '--core=0',
      `--data=${memoryOf(agent, 'VmData') + CAP_BYTES}`,
    ]);
    const before = memoryOf(agent, 'VmHWM');
    await flood(stranger);
    stranger.leave();

    // A newcomer still gets an answer.
    await using newcomer = await startPeer();
    const request = { invite: 'none', secret: 'wrong', name: 'attic' };
    const isAnswered = () =>
      newcomer
        .join([`/ip4/127.0.0.1/tcp/${port}/p2p/${peer}`], request, AbortSignal.timeout(30_000))
        .catch(({ code }) => code === 'bad_invite');
    const hasEnded = () => agent.child.signalCode ?? agent.child.exitCode;
    await eventually(async () => hasEnded() !== null || (await isAnswered()), { withinMs: 60_000 });
    expect(hasEnded()).toBeNull();
    expect(memoryOf(agent, 'VmHWM') - before).toBeLessThan(GROWTH_BYTES_MAX);
  } finally {
    stranger.leave();
    await agent.killHost();
  }
});
