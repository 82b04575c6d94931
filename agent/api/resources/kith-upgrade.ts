import { Readable } from 'node:stream';
import valid from 'semver/functions/valid.js';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { upgradeEndpoints } from '../../../src/api/endpoints/kith-upgrade.ts';
import { parseSigningKey } from '../../../src/api/hosts/package-signature.ts';
import {
  hostsToServe,
  newerVersion,
  upgradeResource,
  type PackageResource,
  type UpgradeResource,
  type UploadResource,
} from '../../../src/api/hosts/upgrade.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { UpgradeTarget } from '../../../src/ledger/upgrades/upgrade-types.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import { appSites } from '../../../src/ledger/rollouts/rollouts.ts';
import { BASE_PART } from '../../../src/api/sites/base-part.ts';
import { readUpload } from '../read-upload.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { bundleSignedPackages } from '../../lib/signed-package.ts';
import { tokenOf } from '../auth.ts';
import { openSteps } from './upgrade-steps.ts';
import { mustKeepFormat } from '../../../src/ledger/upgrades/must-keep-format.ts';

export const upgradeRoutes = [
  route(upgradeEndpoints.info, show),
  route(upgradeEndpoints.upload, upload),
  route(upgradeEndpoints.uploadUnhashed, async (request) => created(await receive(request))),
  route(upgradeEndpoints.package, takePackage),
  route(upgradeEndpoints.start, start),
  route(upgradeEndpoints.startSigned, startSigned),
  route(upgradeEndpoints.update, update),
  route(upgradeEndpoints.pin, pin),
  route(upgradeEndpoints.unpin, async (request) => ok(await setKey(request, null))),
  route(upgradeEndpoints.retry, retry),
  route(upgradeEndpoints.cancel, async (request) => ok(await setTarget(request, null))),
];

const BYTES_MAX = 1024 ** 3;

async function show(request: ApiRequest): Promise<Reply<UpgradeResource>> {
  return ok({ ...resource(request), ...(await openSteps(request)) });
}

/** Garbage collection removes a bundle that no upgrade uses. */
async function receive(request: ApiRequest): Promise<UploadResource> {
  const { id, bytes } = await request.api.blobs.write(Readable.from(bytesOf(request)));
  return { id, bytes };
}

async function upload(request: ApiRequest): Promise<Reply<UploadResource>> {
  const { id, bytes } = await receive(request);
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
  const signature = request.searchParams().get('signature');
  const before = request.view().upgrade?.id;
  const warnings = await api.packageUpgrades.start({ format, bytes: bytesOf(request), signature, token });
  return ok({ started: request.view().upgrade?.id !== before, warnings });
}

function bytesOf(request: ApiRequest): AsyncIterable<Uint8Array> {
  return readUpload(request, 'package', BYTES_MAX);
}

async function start(
  request: ApiRequest,
  body: BodyOf<typeof upgradeEndpoints.start>,
): Promise<Reply<UpgradeResource>> {
  if (request.view().upgradeKey !== null)
    throw new PlatformError(
      'conflict',
      'This cluster has a pinned key, so it takes only signed Debian packages',
      {
        hint: 'Use a newer CLI or the dashboard, with the .deb and its .sig file',
      },
    );
  return ok(await begin(request, body));
}

async function startSigned(
  request: ApiRequest,
  { packages, downgrade = false }: BodyOf<typeof upgradeEndpoints.startSigned>,
): Promise<Reply<UpgradeResource>> {
  const key = request.view().upgradeKey;
  if (key === null)
    throw new PlatformError('conflict', 'Cannot verify the package: no key is pinned', {
      hint: 'Pin one with `kith upgrade:set key=FILE`',
    });
  mustHaveReceived(
    request,
    packages.map(({ sha256 }) => sha256 as BlobId),
  );
  const made = await bundleSignedPackages(request.api.blobs, packages, key);
  const [version = '', other] = new Set(made.map((bundle) => bundle.version));
  if (other !== undefined)
    throw new PlatformError(
      'invalid_params',
      `The packages have different versions: ${version} and ${other}`,
    );
  const { hosts } = resource(request);
  if (hostsToServe(resource(request), version).every((host) => host.version === version))
    return ok(resource(request));
  // A host that is off may be of any architecture.
  if (!made.some(({ arch }) => hosts.some((host) => (host.arch ?? arch) === arch)))
    throw new PlatformError('invalid_params', 'This package suits none of the hosts', {
      hint: 'Use the package for their architecture',
    });
  const newer = newerVersion(version, hosts);
  if (newer !== null && !downgrade)
    throw new PlatformError('conflict', `Kith ${version} is older than the running version, ${newer}`, {
      hint: 'To go back to it, run `kith upgrade FILE --downgrade`',
    });
  const bundles = Object.fromEntries(made.map(({ arch, blob }) => [arch, blob]));
  const files = Object.fromEntries(
    made.map(({ arch, from }) => [arch, { blob: from.sha256 as BlobId, signature: from.signature }]),
  );
  const forSites = appSites(request.view()).length > 0 ? { signed: { key, files } } : {};
  return ok(await begin(request, { version, bundles, downgrade }, forSites));
}

async function begin(
  request: ApiRequest,
  body: BodyOf<typeof upgradeEndpoints.start>,
  forSites: Pick<UpgradeTarget, 'signed'> = {},
): Promise<UpgradeResource> {
  const { version, downgrade = false } = body;
  if (valid(version) === null)
    throw new PlatformError('invalid_params', `Expected a version such as 1.2.3, got "${version}"`);
  const bundles = body.bundles as Readonly<Record<string, BlobId>>;
  mustHaveReceived(request, Object.values(bundles));
  return setTarget(request, {
    id: request.freshId('upgrade'),
    version,
    bundles,
    mayDowngrade: downgrade,
    ...forSites,
  });
}

function mustHaveReceived(request: ApiRequest, blobs: readonly BlobId[]): void {
  if (blobs.length === 0 || !blobs.every((blob) => request.api.blobs.has(blob)))
    throw new PlatformError('invalid_params', 'This host has not received the package', {
      hint: 'Run `kith upgrade PACKAGE` again',
    });
}

async function update(
  request: ApiRequest,
  { check }: BodyOf<typeof upgradeEndpoints.update>,
): Promise<Reply<UpgradeResource>> {
  if (check && request.api.releaseCheck?.url == null)
    throw new PlatformError('conflict', 'Cannot look for releases: this Kith does not know where they are', {
      hint: "Upgrade to a published package, or set KITH_UPGRADE_URL in the agents' environment",
    });
  await request.command({ type: 'upgrade.check', isOn: check });
  return ok(resource(request));
}

async function pin(
  request: ApiRequest,
  body: BodyOf<typeof upgradeEndpoints.pin>,
): Promise<Reply<UpgradeResource>> {
  const key = parseSigningKey(body.key);
  return ok(await setKey(request, key));
}

async function setKey(request: ApiRequest, key: string | null): Promise<UpgradeResource> {
  await request.command({ type: 'upgrade.key', key });
  return resource(request);
}

async function retry(request: ApiRequest): Promise<Reply<UpgradeResource>> {
  const { upgrade } = request.view();
  if (upgrade === null)
    throw new PlatformError('conflict', 'There is no upgrade to retry', {
      hint: 'Start one with `kith upgrade`',
    });
  const { reports: _reports, ...target } = upgrade;
  return created(await setTarget(request, { ...target, id: request.freshId('upgrade') }));
}

async function setTarget(request: ApiRequest, target: UpgradeTarget | null): Promise<UpgradeResource> {
  if (target !== null) mustKeepFormat(request.view(), target);
  await request.command({ type: 'upgrade.set', target });
  return resource(request);
}

function resource({ api: { localPeer, siteLinks, releaseCheck } }: ApiRequest): UpgradeResource {
  const view = localPeer.view();
  const atSites = appSites(view).flatMap(({ id }) => siteLinks.reportOf(id, BASE_PART)?.hosts ?? []);
  const kinds = new Map(atSites.map(({ arch, version }) => [`${arch} ${version}`, { arch, version }]));
  return {
    ...upgradeResource(view, localPeer.peers()),
    releases: {
      url: releaseCheck?.url ?? null,
      check: view.checksReleases === true,
      latest: releaseCheck?.latest ?? null,
    },
    ...(kinds.size > 0 && { site_hosts: [...kinds.values()] }),
  };
}
