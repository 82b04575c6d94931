import type { App } from '../../ledger/apps/app-types.ts';
import type { Build } from '../../ledger/releases/release-types.ts';
import { userResource, type UserResource } from '../people/account.ts';
import { appRef, type AppRef } from '../app.ts';
import { buildpackRef } from './buildpack-installation.ts';
import { releaseUuid } from '../../lib/names/uuids.ts';
import { slugIdOf } from './slug.ts';
import { STACK_NAME } from '../stack.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

/** A build that is recorded in the ledger or still running. */
export type AnyBuild = Omit<Build, 'status' | 'hasRules'> & {
  readonly status: 'pending' | 'succeeded' | 'failed';
};

export type BuildResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly status: 'pending' | 'succeeded' | 'failed';
  readonly output_stream_url: string;
  readonly source_blob: {
    readonly url: string | null;
    readonly version: string | null;
    readonly version_description: string | null;
    readonly checksum: string | null;
  };
  /** Kith extension: the first line of the commit's message, once the build has made a release. */
  readonly commit_description?: string;
  readonly release: { readonly id: string } | null;
  readonly slug: { readonly id: string } | null;
  readonly buildpacks: readonly { readonly url: string; readonly name: string }[];
  readonly stack: string;
  readonly user: UserResource;
  readonly created_at: string;
  readonly updated_at: string;
};

export type SourceResource = { readonly source_blob: { readonly get_url: string; readonly put_url: string } };

export function buildResource(app: App, build: AnyBuild, outputUrl: string): BuildResource {
  const slug = build.release === null ? null : (app.releases.get(build.release)?.slug ?? null);
  return {
    id: build.build,
    app: appRef(app),
    status: build.status,
    output_stream_url: outputUrl,
    source_blob: {
      url: null,
      version: build.commit,
      version_description: build.given?.version_description ?? null,
      checksum: build.given?.checksum ?? null,
    },
    ...(slug?.subject !== undefined && { commit_description: slug.subject }),
    release: build.release === null ? null : { id: releaseUuid(build.release) },
    slug: slug === null ? null : { id: slugIdOf(slug) },
    buildpacks: build.buildpacks.map(buildpackRef),
    stack: slug?.stack ?? STACK_NAME,
    user: userResource(build.user),
    created_at: isoTime(build.createdAt),
    updated_at: isoTime(build.updatedAt),
  };
}
