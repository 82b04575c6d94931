import { Readable } from 'node:stream';
import valid from 'semver/functions/valid.js';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { upgradeEndpoints } from '../../../src/api/endpoints/kith-upgrade.ts';
import { upgradeResource, type PackageResource, type UpgradeResource } from '../../../src/api/upgrade.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { UpgradeTarget } from '../../../src/ledger/upgrades/upgrade-types.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import { limitBytes } from '../limit-bytes.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { tokenOf } from '../auth.ts';

export const upgradeRoutes = [
  route(upgradeEndpoints.info, (request) => ok(resource(request))),
  route(upgradeEndpoints.upload, upload),
  route(upgradeEndpoints.package, takePackage),
  route(upgradeEndpoints.start, start),
  route(upgradeEndpoints.retry, retry),
  route(upgradeEndpoints.cancel, async (request) => ok(await setTarget(request, null))),
];

const BYTES_MAX = 1024 ** 3;
const SILENCE_MS = 60_000;

/** Garbage collection removes a bundle that no upgrade uses. */
async function upload(request: ApiRequest): Promise<Reply> {
  const { id, bytes } = await request.api.blobs.write(Readable.from(bytesOf(request)));
  if (id === request.param('sha256')) return created({ id, bytes });
  throw new PlatformError('invalid_params', `The upload has an unexpected SHA-256: ${id}`, {
    hint: 'Send it again',
  });
}

async function takePackage(request: ApiRequest): Promise<Reply<PackageResource>> {
  const { api, message } = request;
  const format = request.param('format');
  if (format !== 'deb' && format !== 'tgz')
    throw new PlatformError('invalid_params', `Expected the format "deb" or "tgz", got "${format}"`);
  const token = tokenOf(message.headers.authorization);
  if (token === null)
    throw new PlatformError('invalid_params', 'This request needs a token', {
      hint: 'On the host itself, run `kith upgrade PACKAGE`',
    });
  const signature = new URL(message.url ?? '', 'http://peer').searchParams.get('signature');
  const before = request.view().upgrade?.id;
  const warnings = await api.packageUpgrades.start({ format, bytes: bytesOf(request), signature, token });
  return ok({ started: request.view().upgrade?.id !== before, warnings });
}

async function* bytesOf({ message }: ApiRequest): AsyncGenerator<Uint8Array> {
  const { socket } = message;
  socket.setTimeout(SILENCE_MS, () => socket.destroy());
  try {
    yield* message.compose(limitBytes('package', BYTES_MAX));
  } finally {
    socket.setTimeout(0);
  }
}

async function start(request: ApiRequest, body: BodyOf<typeof upgradeEndpoints.start>): Promise<Reply> {
  const { version, downgrade = false } = body;
  if (valid(version) === null)
    throw new PlatformError('invalid_params', `Expected a version such as 1.2.3, got "${version}"`);
  const bundles = body.bundles as Readonly<Record<string, BlobId>>;
  const blobs = Object.values(bundles);
  if (blobs.length === 0 || !blobs.every((blob) => request.api.blobs.has(blob)))
    throw new PlatformError('invalid_params', 'This peer has not received the package', {
      hint: 'Run `kith upgrade PACKAGE` again',
    });
  return ok(
    await setTarget(request, { id: request.freshId('upgrade'), version, bundles, mayDowngrade: downgrade }),
  );
}

async function retry(request: ApiRequest): Promise<Reply> {
  const { upgrade } = request.view();
  if (upgrade === null)
    throw new PlatformError('conflict', 'There is no upgrade to retry', {
      hint: 'Start one with `kith upgrade FILE`',
    });
  const { version, bundles, mayDowngrade } = upgrade;
  return created(
    await setTarget(request, { id: request.freshId('upgrade'), version, bundles, mayDowngrade }),
  );
}

async function setTarget(request: ApiRequest, target: UpgradeTarget | null): Promise<UpgradeResource> {
  await request.command({ type: 'upgrade.set', target });
  return resource(request);
}

function resource({ api: { localPeer } }: ApiRequest): UpgradeResource {
  return upgradeResource(localPeer.view(), localPeer.peers());
}
