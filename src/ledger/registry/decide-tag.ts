import { PlatformError } from '../../errors.ts';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { tagKey, tagState } from './fold-registry.ts';
import { DEFAULT_TAG, type PushedImage } from './registry-types.ts';

/** Per process type, besides `latest`. A CI job that tags each commit would otherwise fill the disks. */
const TAGS_KEPT = 10;
const TYPES_MAX = 20;

/** Sets or removes a tag. A new tag may displace the oldest ones of its process type. */
export function setTag(fold: Fold, command: CommandOf<'registry.tag'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, command.app);
  const { process: type, tag, image } = command;
  const draft = (name: string, to: PushedImage | null): OpDraft => ({
    parents: headsOf(tagState(state, tagKey(type, name))),
    body: { kind: 'registry.tag', app: app.id, type, tag: name, image: to },
  });
  if (app.imageTags.get(tagKey(type, tag))?.manifest.id === image?.manifest.id) return [];
  if (image === null) return [draft(tag, null)];
  mustHaveRoom(app, type);
  const displaced = [...app.imageTags.values()]
    .filter((other) => other.type === type && other.tag !== tag && other.tag !== DEFAULT_TAG)
    .sort((a, b) => b.pushedAt - a.pushedAt || (a.tag < b.tag ? 1 : -1))
    .slice(tag === DEFAULT_TAG ? TAGS_KEPT : TAGS_KEPT - 1);
  return [draft(tag, image), ...displaced.map((old) => draft(old.tag, null))];
}

function mustHaveRoom({ name, imageTags }: App, type: ProcessType): void {
  const types = new Set(imageTags.values().map((each) => each.type));
  if (types.has(type) || types.size < TYPES_MAX) return;
  throw new PlatformError(
    'conflict',
    `"${name}" has reached the limit of ${TYPES_MAX} process types with images`,
    {
      hint: 'Remove the tags of another type with `kith container:untag IMAGE -a APP`',
    },
  );
}
