import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { isInternalVar } from '../lib/internal-vars.ts';
import { api } from '../lib/api.ts';
import { counted, UNKNOWN } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { projectLink } from '../lib/route.ts';
import { Empty, Section } from '../parts/basics.tsx';
import { DialogButton, fieldOf } from '../parts/dialog.tsx';
import { Remove } from '../parts/remove.tsx';
import { List } from '../parts/table.tsx';
import { EditSeveral, type ConfigVar } from './edit-several.tsx';
import type { AppProps } from './props.ts';
import { describeUnused } from '../../src/api/deploys/config-in-use.ts';
import { Warnings } from '../parts/notice.tsx';

type ConfigPath = `/apps/${string}/config-vars`;

const RESTARTS =
  'This creates a release and restarts the app. The change is in use once that release is live.';

export function Config({ app }: AppProps): VNode {
  const path = `/apps/${app.id}/config-vars` as const;
  const config = useResource(app.may.read_config ? path : null, {
    everyMs: 30_000,
    version: app.release ?? '',
  });
  const inUse = useResource(app.may.read_config ? `/kith/apps/${app.id}/config-in-use` : null, {
    everyMs: 30_000,
    version: [
      app.release,
      app.failed_release?.label,
      ...app.dynos.map(({ state, standby }) => standby ?? state),
    ].join(),
  }).data;
  const [shown, setShown] = useState<string | null>(null);
  const [showsInternal, setShowsInternal] = useState(false);
  if (!app.may.read_config) {
    return (
      <Empty text="Your token cannot read config vars. It needs the permission `deploy` and the scope `read-protected`." />
    );
  }
  const all = Object.entries(config.data ?? {}).map(([id, value]): ConfigVar => ({ id, value }));
  const internal = all.filter(({ id }) => isInternalVar(id, app));
  const own = all.filter((row) => !internal.includes(row));
  const rows = config.data && (showsInternal ? [...own, ...internal] : own);
  const tools = app.may.write_config && (
    <>
      {config.data && <EditSeveral app={app} vars={own} />}
      <Edit path={path} old={null} />
    </>
  );
  return (
    <Section title="Config vars" tools={tools}>
      {inUse && <Warnings messages={describeUnused(inUse)} />}
      {app.project && (
        <p class="muted">
          If the project's file sets a var, change it in{' '}
          <a href={projectLink(app.project.name)}>the project</a>.
        </p>
      )}
      <List
        isCompact
        from={{ ...config, data: rows }}
        empty="No config vars."
        columns={{
          Name: ({ id }) => <b>{id}</b>,
          Value: ({ id, value }) => <Value text={value} isShown={id === shown} />,
          Actions: (row) => {
            const mayChange = app.may.write_config && !internal.includes(row);
            const [verb, next] = row.id === shown ? ['Hide', null] : ['Show', row.id];
            return (
              <>
                <button aria-label={`${verb} ${row.id}`} onClick={() => setShown(next)}>
                  {verb}
                </button>
                {mayChange && <Edit path={path} old={row} />}
                {mayChange && (
                  <Remove name={row.id} effect={RESTARTS} run={() => api.patch(path, { [row.id]: null })} />
                )}
              </>
            );
          },
        }}
      />
      {internal.length > 0 && (
        <button class="more quiet" onClick={() => setShowsInternal(!showsInternal)}>
          {showsInternal ? 'Hide' : 'Show'} {counted(internal.length, 'internal var')}
        </button>
      )}
    </Section>
  );
}

/** A hidden value is not in the page at all, and the dots do not reveal its length. */
export function Value({ text, isShown }: { readonly text: string | null; readonly isShown: boolean }): VNode {
  if (text === null) return <>{UNKNOWN}</>;
  return isShown ? (
    <code>{text}</code>
  ) : (
    <span class="muted" role="img" aria-label="hidden">
      ••••••••
    </span>
  );
}

function Edit({ path, old }: { readonly path: ConfigPath; readonly old: ConfigVar | null }): VNode {
  const run = (form: FormData): Promise<unknown> =>
    api.patch(path, { [old?.id ?? fieldOf(form, 'key').trim()]: fieldOf(form, 'value') });
  return (
    <DialogButton
      label={old ? 'Edit' : 'Add'}
      title={old ? `Edit ${old.id}` : 'Add a config var'}
      action={{ name: 'Save', run }}
    >
      {old === null && (
        <label>
          Name
          <input name="key" autocomplete="off" autocapitalize="characters" spellcheck={false} required />
        </label>
      )}
      <label>
        Value
        <textarea
          name="value"
          rows={3}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          defaultValue={old?.value ?? ''}
        />
      </label>
      <p class="muted">{RESTARTS}</p>
    </DialogButton>
  );
}
