import type { App } from '../../ledger/apps/app-types.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { fallbackStory, type FallbackStory } from './describe-fallback.ts';
import { releaseResource } from './release.ts';

/** `fallbackStory` for a release of the ledger. */
export function storyOf(app: App, release: Release): FallbackStory | null {
  return release.fallback === undefined ? null : fallbackStory(releaseResource(app, release, () => ''));
}
