/*
 * How an image in a registry becomes a release. The agent speaks the distribution API itself, so it needs no Docker.
 *
 * 1. `src/deploys/images/image-hosts.ts` ranks the architectures in which the cluster can run the app.
 * 2. `agent/deploys/lib/remote-image.ts` resolves the name to a manifest and streams its blobs.
 * 3. `agent/deploys/images/store-image.ts` stores the missing layers as blobs, in the format of Dockerfile builds.
 * 4. `agent/deploys/builds/builder.ts` runs this as a build, and copies the slug to other peers.
 * 5. `agent/deploys/images/save-first.ts` backs up, `agent/deploys/images/apply-settings.ts` follows, and the builder releases the slug.
 *
 * `agent/deploys/images/follow-tag.ts` repeats these steps when a tag moves, and `src/peer/updates/step-update.ts` undoes a failed update.
 */
import assert from 'node:assert/strict';
import { mustRunImage } from '../../../src/api/deploys/image.ts';
import { parseImageName, shortDigest, type ImageName } from '../../../src/lib/names/image-name.ts';
import { imageArchs } from '../../../src/deploys/images/image-hosts.ts';
import type { ImageBuild } from '../../../src/interfaces/builds.ts';
import type {
  Images,
  ImageSource,
  PullRequest,
  RegistryWay,
  TagCheck,
} from '../../../src/interfaces/images.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { tagStatus } from '../../../src/ledger/images/running-image.ts';
import type { UserEmail } from '../../../src/ledger/values.ts';
import { applySettings } from './apply-settings.ts';
import { saveFirst, type SaveParts } from './save-first.ts';
import { pullImage, type Pulled } from './pull-image.ts';
import { refusal } from '../lib/registry-errors.ts';
import { RegistrySession } from '../lib/registry-session.ts';
import { RemoteImage } from '../lib/remote-image.ts';
import { storeImageSlug, type ImageStore } from './store-image.ts';
import type { VariantJob, VariantPuller } from '../../../src/interfaces/variants.ts';
import { pullVariant } from './pull-variant.ts';
import { registryWay } from '../lib/registry-way.ts';

export type ImageParts = ImageStore & SaveParts;

const CONFIGS_KEPT = 1_000;

export class AgentImages implements Images, VariantPuller {
  readonly #parts: ImageParts;
  /** Configurations by architecture and index digest, so that repeated checks use up no pulls. */
  readonly #configs = new Map<string, Omit<TagCheck, 'status'>>();

  constructor(parts: ImageParts) {
    this.#parts = parts;
  }

  pull(request: PullRequest): ImageBuild {
    const { app, name, user, digest = name.reference } = request;
    const peers = this.#parts.localPeer.peers();
    const archs = imageArchs(this.#parts.localPeer.view(), app, peers, request.arch);
    const remote = this.#open({ ...name, reference: digest }, user);
    let pulled: Pulled | undefined;
    return {
      ...request,
      app: app.id,
      version: name.isDigest ? shortDigest(name.reference) : name.reference,
      make: async (print, signal) => {
        pulled = await pullImage(this.#parts, { request, remote, archs, print, signal });
        return {
          ...pulled.slug,
          deploy: request.request ?? request.build,
          ...(request.isOneArch === true && { isOneArch: true }),
        };
      },
      prepare: async (print, signal) => {
        assert(pulled !== undefined);
        await saveFirst(this.#parts, { request, print, signal }, pulled);
        await applySettings(this.#parts, { request, print }, pulled);
      },
    };
  }

  pullVariant(job: VariantJob): Promise<SlugRef> {
    const { origin } = job.slug;
    assert(origin !== undefined);
    const name = { ...parseImageName(origin.image), reference: origin.digest };
    return pullVariant(this.#parts, this.#open(name, job.release.user), job);
  }

  store(app: App, image: ImageSource, signal: AbortSignal): Promise<SlugRef> {
    return storeImageSlug(this.#parts, app, image, signal);
  }

  async check(app: App, user: UserEmail, signal: AbortSignal): Promise<TagCheck> {
    const { origin, arch } = mustRunImage(app);
    const remote = this.#open(parseImageName(origin.image), user);
    const peeked = await remote.peek(signal);
    if (peeked !== null) {
      const config = this.#configs.get(arch + peeked);
      const status = tagStatus(app, config?.digest ?? peeked);
      if (config !== undefined || status !== 'available') return { ...config, status, digest: peeked };
    }
    // An index also changes when only another architecture was rebuilt.
    const { digest, manifest } = await remote.resolve([arch], signal);
    const status = tagStatus(app, manifest.config.digest);
    // An update is available even if its version cannot be read.
    const stated = status === 'available' ? await remote.version(manifest, signal).catch(() => ({})) : {};
    if (this.#configs.size >= CONFIGS_KEPT) this.#configs.clear();
    this.#configs.set(arch + digest, { ...stated, digest: manifest.config.digest });
    return { ...stated, status, digest };
  }

  architectures(name: ImageName, user: UserEmail, signal: AbortSignal): Promise<readonly string[]> {
    return this.#open(name, user).architectures(signal);
  }

  async probe(way: RegistryWay, signal: AbortSignal): Promise<void> {
    // Without a login, a challenge is proof enough: the registry may still have public images.
    const got = await this.#session(way).get('', {}, signal);
    if (got.status !== 200 && (got.status !== 401 || way.login !== null))
      throw await refusal(way, 'its API', got);
    got.body.destroy();
  }

  #open(name: ImageName, user: UserEmail): RemoteImage {
    return new RemoteImage(this.#session(registryWay(this.#parts.localPeer, user, name.host)), name);
  }

  #session(way: RegistryWay): RegistrySession {
    return new RegistrySession({ way, rules: { allowed: this.#parts.localPeer.view().allowedNetworks } });
  }
}
