import type { VNode } from 'preact';
import { Empty, Title } from '../parts/basics.tsx';
import { Notice } from '../parts/notice.tsx';
import type { PageProps } from '../props.ts';
import { FromCatalogue } from './from-catalogue.tsx';
import { FromFolder } from './from-folder.tsx';
import { FromCompose, FromGit, FromImage } from './text-sources.tsx';

const SOURCES = [
  { label: 'Catalogue', View: FromCatalogue, needsDocker: true },
  { label: 'Image', View: FromImage, needsDocker: true },
  { label: 'Git', View: FromGit, needsDocker: false },
  { label: 'Compose', View: FromCompose, needsDocker: true },
  { label: 'Folder', View: FromFolder, needsDocker: false },
] as const;

export function NewPage({ overview, route }: PageProps): VNode {
  const shown = SOURCES.find(({ label }) => label.toLowerCase() === route.name) ?? SOURCES[0];
  const hasDocker = overview.peers.some(({ runtime }) => runtime === 'docker');
  return (
    <>
      <div>
        <Title text="New app" />
        <nav class="tabs" aria-label="Source">
          {SOURCES.map(({ label }) => (
            <a
              href={`#/new/${label.toLowerCase()}`}
              aria-current={label === shown.label ? 'page' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
      </div>
      {shown.needsDocker && !hasDocker && overview.may.install && (
        <Notice
          tone="warning"
          message="No host runs containers yet, and images need them"
          hint="If the page Apps shows that a host is getting ready for them, wait for it. Otherwise, source code from git or a folder can run without Docker."
        />
      )}
      {overview.may.install ? (
        <shown.View key={route.tab} overview={overview} route={route} />
      ) : (
        <Empty text="Your token cannot create apps here. Ask an admin." />
      )}
    </>
  );
}
