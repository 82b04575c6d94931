import type { Layout } from './layout.ts';
import type { Process } from './process-service.ts';
import type { AppVolume, ExportedApp } from './read-app.ts';
import type { ExportedApps } from './read-apps.ts';
import type { SavedDatabase, SavedFile } from './save-data.ts';

/** An app whose code is in the folder. */
export type Member = {
  readonly app: ExportedApp;
  readonly layout: Layout;
  readonly commit: string | null;
  readonly processes: readonly Process[];
  readonly files: readonly SavedFile[];
};

/** All that the files of an export describe. */
export type Project = Omit<ExportedApps, 'apps'> & {
  /** The app that the user named comes first. */
  readonly members: readonly [Member, ...Member[]];
  /** Part of the volumes' names, so that the data of an earlier export is never mistaken for this one's. */
  readonly stamp: string;
  readonly databases: readonly SavedDatabase[];
  /** The image that unpacks volumes. Null without volumes. */
  readonly tarImage: string | null;
};

/** Each volume once, even if several apps mount it. */
export function volumesOf(members: readonly Member[]): readonly AppVolume[] {
  return [...new Map(members.flatMap(({ app }) => app.volumes).map((each) => [each.name, each])).values()];
}

export function serviceName({ app, layout }: Member, type: string): string {
  return layout.serviceOf(app.id, type) ?? type;
}
