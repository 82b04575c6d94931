import { anywhere, atApp, type Area } from '../area.ts';
import { compareStamps } from '../hlc.ts';
import { writtenBy } from '../register.ts';
import { createSlug, recordBuild, recordVariantAttempt, setVariant } from './decide-build.ts';
import { attemptRelease, settleRelease } from './decide-release-phase.ts';
import { deploy, mergeReleases, patchConfig, rollback } from './decide-release.ts';
import { releaseBodies } from './release-bodies.ts';
import type { ReleaseBody, ReleaseCommand } from './release-types.ts';
import {
  withBuild,
  withUpload,
  withReleaseOutput,
  withSlug,
  withVariant,
  withVariantAttempt,
} from './recent.ts';
import { recordOutcome } from '../outcomes/decide-outcome.ts';
import { launchDuties } from '../outcomes/launch-duties.ts';
import { givenField } from '../given.ts';

export const releaseArea: Area<ReleaseBody, ReleaseCommand> = {
  bodies: releaseBodies,
  folds: {
    release: (app, op, body) => {
      app.releases.add({ id: op.id, hlc: op.hlc, parents: op.parents, body });
      app.set({ recent: withSlug(app.state.recent, body.slug, op.hlc) });
    },
    'release.attempt': (app, { id, hlc, parents }, body) => app.releases.attempt({ id, hlc, parents, body }),
    'release.settle': (app, { id, hlc, parents }, body) => {
      app.releases.settle({ id, hlc, parents, body });
      app.set({ recent: withReleaseOutput(app.state.recent, body.output, hlc) });
    },
    'release.outcome': (app, { id, hlc, parents }, body) => app.releases.launch({ id, hlc, parents, body }),
    'variant.set': (app, { hlc }, { key, variant }) =>
      app.set({ recent: withVariant(app.state.recent, key, variant, hlc) }),
    'variant.attempt': (app, { hlc }, { attempt }) =>
      app.set({ recent: withVariantAttempt(app.state.recent, attempt, hlc) }),
    'slug.create': (app, { id, hlc }, { slug, checksum, user, given }) => {
      const upload = { id, slug, checksum, user, hlc, ...givenField(given) };
      const { uploads, recent } = app.state;
      const key = slug.upload ?? slug.id;
      const known = uploads.get(key);
      if (known === undefined || compareStamps(known, upload) > 0)
        app.set({ uploads: uploads.with(new Map([[key, upload]])) });
      app.set({ recent: withUpload(recent, upload) });
    },
    'build.record': (app, op, body) => {
      app.builds.set(body.build, writtenBy(op, app.builds.get(body.build), body));
      app.set({ recent: withBuild(app.state.recent, body, op.hlc) });
    },
  },
  commands: {
    'config.patch': { home: atApp, decide: patchConfig },
    'release.deploy': { home: atApp, decide: deploy },
    'release.rollback': { home: atApp, decide: rollback },
    'release.merge': { home: atApp, decide: mergeReleases },
    'release.attempt': { home: atApp, decide: attemptRelease },
    'release.settle': { home: atApp, decide: settleRelease },
    'release.outcome': { home: anywhere, decide: recordOutcome },
    'variant.set': { home: anywhere, decide: setVariant },
    'variant.attempt': { home: anywhere, decide: recordVariantAttempt },
    'slug.create': { home: atApp, decide: createSlug },
    'build.record': { home: atApp, decide: recordBuild },
  },
  duties: launchDuties,
};
