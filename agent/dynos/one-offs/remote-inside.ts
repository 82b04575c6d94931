import type { Duplex, Readable } from 'node:stream';
import { z } from 'zod';
import type { AppId, DynoId, PeerId } from '../../../src/ids.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { dynoExec, PATH_CHARS_MAX } from '../../../src/api/endpoints/dynos.ts';
import { dynoPort } from '../../../src/api/endpoints/forwards.ts';
import type { DynoPlace } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { DynoPort, ExecSpec } from '../../../src/interfaces/runtime.ts';
import { openStream, type AskingMesh } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import { anyReply, type PeerService } from '../../lib/peer-service/service.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import type { Inside } from './inside.ts';
import { ttyShape } from './shapes.ts';

const ANSWER_MS = 30_000;

const placeShape = z.object({
  app: idShape<AppId>(),
  dyno: idShape<DynoId>(),
  name: z.string().max(200),
  peer: idShape<PeerId>(),
});
const execShape = z.object({
  place: placeShape,
  spec: z.object({
    command: dynoExec.shape.command,
    env: z.record(z.string(), z.string()),
    tty: ttyShape,
    splitsOutput: z.boolean().exactOptional(),
  }),
  user: z.string().max(320),
});
const copyShape = z.object({
  place: placeShape,
  path: z.string().min(1).max(PATH_CHARS_MAX),
  user: z.string().max(320),
});
const connectShape = z.object({ place: placeShape, port: dynoPort });

const execService: PeerService<z.infer<typeof execShape>> = {
  name: 'exec',
  request: execShape,
  reply: anyReply,
  replyFormat: 'flat',
};
const copyService: PeerService<z.infer<typeof copyShape>> = {
  name: 'copy',
  request: copyShape,
  reply: anyReply,
  replyFormat: 'flat',
};
const connectService: PeerService<z.infer<typeof connectShape>> = {
  name: 'connect',
  request: connectShape,
  reply: anyReply,
};

/** Runs a command inside a dyno on another peer. */
export async function execRemotely(
  mesh: AskingMesh,
  place: DynoPlace,
  spec: ExecSpec,
  user: UserEmail,
): Promise<Duplex> {
  const request = { place, spec, user };
  const { channel } = await openStream(mesh, place.peer, execService, request, { withinMs: ANSWER_MS });
  return channel;
}

/** Copies a file or folder from a dyno on another peer. */
export async function copyRemotely(
  mesh: AskingMesh,
  place: DynoPlace,
  path: string,
  user: UserEmail,
): Promise<Readable> {
  const request = { place, path, user };
  const { channel } = await openStream(mesh, place.peer, copyService, request, { withinMs: ANSWER_MS });
  // Close the unused write side, so that the channel closes once it has been read.
  channel.end();
  return channel;
}

/** Connects to a port of a dyno on another peer. */
export async function connectRemotely(mesh: AskingMesh, place: DynoPlace, port: DynoPort): Promise<Duplex> {
  const request = { place, port };
  return (await openStream(mesh, place.peer, connectService, request, { withinMs: ANSWER_MS })).channel;
}

export function serveInside(mesh: Pick<Mesh, 'serve'>, inside: Inside): void {
  serveStream(mesh, execService, async ({ place, spec, user }) => ({
    reply: null,
    both: await inside.exec(place, spec, user),
  }));
  serveStream(mesh, connectService, async ({ place, port }) => ({
    reply: null,
    both: await inside.connect(place, port),
  }));
  serveStream(mesh, copyService, async ({ place, path, user }) => ({
    reply: null,
    out: await inside.copyOut(place, path, user),
  }));
}
