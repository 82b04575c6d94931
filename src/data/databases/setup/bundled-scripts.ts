import type { PeerFacts } from '../../../facts.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { FORMAT_WITH_SERVER_REBUILDS } from '../../../ledger/format.ts';
import { currentSlug } from '../../../ledger/releases/current-release.ts';
import type { SlugRef } from '../../../ledger/releases/release-types.ts';
import type { View } from '../../../ledger/view.ts';
import { defaultStack, hasImage, hasOnlyNewest } from '../../../deploys/stack/default-stack.ts';
import { DEFAULT_STACK, findStack, isOwnStack, NEWEST_STACK, runsStack } from '../../../stacks.ts';
import { PROVIDER_VAR, SERVER_TYPE } from '../../../lib/databases/servers.ts';

export type ScriptsBuild = Pick<SlugRef, 'arch' | 'stack'>;
type Host = Pick<PeerFacts, 'arch' | 'runtime' | 'stacks' | 'format'>;

/** The slug of a server that runs Kith's scripts, which any host can build again. Null for code that a user pushed. */
export function bundledScripts(app: App): SlugRef | null {
  const slug = app.config.has(PROVIDER_VAR) && !app.destroyed ? currentSlug(app) : null;
  if (slug === null || slug.format === 'image' || slug.source !== null) return null;
  const hasHash = /^[0-9a-f]{40}$/.test(slug.commit ?? '');
  return hasHash && slug.processTypes[SERVER_TYPE]?.startsWith('./start') === true ? slug : null;
}

/** What a new server's scripts would need, if this host built them. */
export function firstBuild(
  view: View,
  hosts: readonly { readonly facts: Host | null }[],
  builder: Host,
): ScriptsBuild {
  const isNewestOnly = builder.runtime === 'docker' && hasOnlyNewest(view, builder.arch);
  const { name } = isNewestOnly ? NEWEST_STACK : defaultStack(view, hosts);
  return { stack: name, arch: isOwnStack(name) ? builder.arch : 'any' };
}

/** Why a host could neither run this build of the scripts nor make its own. */
export function scriptsObstacle(
  view: Pick<View, 'stacks'>,
  { arch, stack }: ScriptsBuild,
  host: Host,
): string | null {
  if (!runsStack(host, stack)) return `cannot run the stack ${stack}`;
  if (arch === 'any' || arch === host.arch) return null;
  if (isOwnStack(stack) && !hasImage(view, host.arch, findStack(stack) ?? DEFAULT_STACK))
    return `has no ${host.arch} image of the stack ${stack}`;
  return (host.format ?? 1) < FORMAT_WITH_SERVER_REBUILDS
    ? `is ${host.arch} and runs an older version of Kith`
    : null;
}
