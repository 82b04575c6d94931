import type { VNode } from 'preact';
import { RollBack } from '../updates/way-back.tsx';
import type { GroupProps } from './props.ts';

/** Offers the way back if one of the apps has a release that answers with errors. */
export function UndoErrors({ apps }: Pick<GroupProps, 'apps'>): VNode | null {
  const app = apps.find(({ release_errors: errors, may }) => errors !== undefined && may.roll_back);
  return app === undefined ? null : <RollBack key={app.id} app={app} />;
}
