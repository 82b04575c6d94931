import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ProjectAction, ProjectResource } from '../../src/api/projects/project.ts';
import { Heading } from '../app/heading.tsx';
import { Summary } from '../app/summary.tsx';
import { Progress } from '../create/progress.tsx';
import { stateOfAll } from '../home/group-apps.ts';
import { counted, namesOf } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { appLink, projectLink } from '../lib/route.ts';
import { NotFound } from '../named-pages.tsx';
import { Badge, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Loaded } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';
import type { PageProps } from '../props.ts';
import { Updates } from '../updates/updates.tsx';
import { Editor } from './editor.tsx';
import { LastRun, Revisions } from './revisions.tsx';
import { installName, startAction } from './start-action.ts';
import { InTrash } from '../trash/destroyed-apps.tsx';
import { programTitle } from '../icons/programs.ts';
import { CopyAppButton } from '../create/copy-button.tsx';

type Props = Pick<PageProps, 'overview'> & { readonly project: ProjectResource };

export function ProjectPage({ overview, route: { name, tab } }: PageProps): VNode {
  const resource = useResource(`/kith/projects/${name}`, { everyMs: 3_000 });
  const apps = overview.apps.filter(({ project }) => project?.name === name);
  const current = tab.startsWith('revision-') ? 'edit' : tab;
  if (resource.error?.status === 404)
    return (
      <>
        <NotFound what="project" />
        <InTrash name={name} />
      </>
    );
  return (
    <Loaded from={resource}>
      {(project) => (
        <>
          <div>
            <Heading name={name} apps={apps}>
              {project.entry === null
                ? 'Compose project'
                : `${programTitle(project.entry)}, from the catalogue`}{' '}
              · {counted(project.services.length, 'service')}
            </Heading>
            <nav class="tabs" aria-label="Project">
              {Object.entries({
                '': 'Summary',
                ...(project.may.edit && { edit: 'Edit' }),
                updates: 'Updates',
                history: 'History',
              }).map(([path, label]) => (
                <a
                  key={path}
                  href={projectLink(name, path)}
                  aria-current={path === current ? 'page' : undefined}
                >
                  {label}
                </a>
              ))}
            </nav>
          </div>
          {current === '' && <Overview key={name} project={project} overview={overview} />}
          {current === 'edit' && (
            <Editor key={name + tab} project={project} overview={overview} restored={tab.split('-')[1]} />
          )}
          {current === 'history' && <Revisions project={project} />}
          {current === 'updates' && apps[0] && <Updates app={apps[0]} />}
        </>
      )}
    </Loaded>
  );
}

function Overview({ project, overview }: Props): VNode {
  const { name, services, may } = project;
  const apps = services.flatMap(({ app }) => overview.apps.find(({ id }) => id === app.id) ?? []);
  const [shown, setShown] = useState<string | null>(null);
  // A run continues while its page is closed, and may wait for an answer.
  const active = useResource(may.edit ? '/kith/installs' : null).data?.find(
    (each) => each.name === installName(project) && ['running', 'asking'].includes(each.status),
  );
  useEffect(() => setShown((last) => active?.id ?? last), [active?.id]);
  const run = (action: ProjectAction) => async (): Promise<void> =>
    setShown(await startAction(project, { action }));
  const destroy = async (): Promise<void> =>
    location.assign(`#/installs/${await startAction(project, { action: 'destroy' })}`);
  return (
    <>
      {shown !== null && (
        <Progress id={shown} overview={overview} onRetry={() => location.assign(projectLink(name, 'edit'))} />
      )}
      {active === undefined && <LastRun project={project} />}
      <Summary apps={apps} overview={overview}>
        {may.edit && apps.some((app) => stateOfAll([app]) === 'stopped') && (
          <DialogButton title={`Start ${name}`} action={{ name: 'Start', run: run('start') }}>
            <p>Each stopped service starts with as many dynos as it had before.</p>
          </DialogButton>
        )}
        {may.edit && services.some(({ quantity }) => quantity > 0) && (
          <DialogButton title={`Stop ${name}`} action={{ name: 'Stop', run: run('stop') }}>
            <p>All services and their scheduled jobs stop until you start them again. Their data stays.</p>
          </DialogButton>
        )}
      </Summary>
      <Section title="Services">
        <Table
          rows={apps}
          empty="No services"
          isCompact
          columns={{
            App: (app) => (
              <a class="name" href={appLink(app.name)}>
                {app.name}
              </a>
            ),
            State: (app) => <Badge state={stateOfAll([app])} />,
            Actions: (app) => (
              <a href={appLink(app.name, 'logs')} aria-label={`Log of ${app.name}`}>
                Log
              </a>
            ),
          }}
        />
      </Section>
      {may.destroy && (
        <div class="row end">
          <CopyAppButton name={name} />
          <DialogButton title={`Destroy ${name}`} action={{ name: 'Destroy', confirm: name, run: destroy }}>
            <p>This destroys {namesOf(apps)}. You can undo that for a week.</p>
            <p>Until then, Apps lists the project under Trash.</p>
          </DialogButton>
        </div>
      )}
    </>
  );
}
