import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { join } from 'shlex';
import type { CheckResource, HealthChecksResource } from '../../src/api/dynos/health-check.ts';
import type { CheckFields } from '../../src/ledger/health-checks/check-fields.ts';
import { describeCheck } from '../../src/api/dynos/describe-check.ts';
import type { AppProps } from '../app/props.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';
import { Field, More, numberOf, optionalOf, Select, textOf } from '../parts/fields.tsx';
import { List } from '../parts/table.tsx';
import { Warnings } from '../parts/notice.tsx';

type RowProps = { readonly row: HealthChecksResource };

const KINDS = [
  { value: 'path', label: 'Request a path' },
  { value: 'command', label: 'Run a command' },
  { value: 'default', label: 'As app.json or the image says' },
  { value: 'off', label: 'Off' },
];
const NUMBERS = [
  ['interval', 'Seconds between checks'],
  ['timeout', 'Seconds that a check may take'],
  ['retries', 'Failures in a row that restart a dyno'],
  ['start_period', "Seconds in which a new dyno's failures do not count"],
] as const;

export function HealthChecks({ app }: AppProps): VNode {
  const all = useResource(`/kith/apps/${app.id}/health-checks`, {
    everyMs: 30_000,
    version: app.release ?? '',
  });
  return (
    <Section title="Health checks">
      <List
        isCompact
        from={{ ...all, data: all.data && all.data.map((row) => ({ ...row, id: row.type })) }}
        empty="No process types yet."
        columns={{
          Type: ({ type }) => <b>{type}</b>,
          Check: (row) => (
            <>
              <Checks row={row} />
              <Warnings messages={row.notes ?? []} />
            </>
          ),
          Actions: (row) => app.may.deploy && <Edit app={app} row={row} />,
        }}
      />
    </Section>
  );
}

function Checks({ row: { source, checks } }: RowProps): VNode {
  if (checks.length === 0) return <>{source === null ? 'none' : 'off'}</>;
  return (
    <>
      {checks.map((check) => (
        <p>
          <code>{describeCheck(check)}</code>{' '}
          {check.start_only ? 'at the start' : `every ${check.interval} s`}
        </p>
      ))}
    </>
  );
}

function Edit({ app, row }: AppProps & RowProps): VNode {
  const path = `/kith/apps/${app.id}/health-checks/${row.type}` as const;
  function run(form: FormData): Promise<unknown> {
    const kind = textOf(form, 'kind');
    if (kind === 'default') return api.delete(path);
    return api.put(path, kind === 'off' ? { enabled: false } : settingOf(form, row.checks[0]));
  }
  return (
    <DialogButton label="Edit" title={`Edit the health check of ${row.type}`} action={{ name: 'Save', run }}>
      <Fields row={row} />
      <p class="muted">
        A change replaces all checks and dynos of this type. A new dyno gets no traffic until it passes.
      </p>
    </DialogButton>
  );
}

function Fields({ row }: RowProps): VNode {
  const [old] = row.checks;
  const [kind, setKind] = useState(kindOf(row));
  return (
    <>
      <Select label="Check" name="kind" options={KINDS} value={kind} onChange={setKind} />
      {kind === 'path' && (
        <Field
          label="Path"
          name="path"
          value={old?.path ?? '/'}
          hint="It must return a status from 200 to 399."
        />
      )}
      {kind === 'command' && (
        <Field label="Command" name="command" value={commandText(old)} hint="It must exit with status 0." />
      )}
      {(kind === 'path' || kind === 'command') && (
        <More>
          {kind === 'path' && (
            <Field
              label="Text that the response must contain"
              name="content"
              value={old?.content}
              isOptional
            />
          )}
          {NUMBERS.map(([name, label]) => (
            <Field
              label={label}
              name={name}
              type="number"
              step="any"
              value={old?.[name]}
              placeholder="Default"
              isOptional
            />
          ))}
        </More>
      )}
    </>
  );
}

function kindOf({ type, source, has_setting, checks: [first] }: HealthChecksResource): string {
  if (source === null) return type === 'web' ? 'path' : 'command';
  if (!has_setting) return 'default';
  if (first === undefined) return 'off';
  return first.path === undefined ? 'command' : 'path';
}

/** A program with its arguments, as a shell would need it. */
function commandText(check: CheckResource | undefined): string {
  const command = check?.command ?? '';
  return typeof command === 'string' ? command : join([...command]);
}

/** Keeps what the form cannot express: headers, line breaks, and that a program runs without a shell. */
function settingOf(form: FormData, old: CheckResource | undefined): CheckFields {
  const given = NUMBERS.filter(([name]) => textOf(form, name) !== '');
  const numbers = Object.fromEntries(given.map(([name]) => [name, numberOf(form, name)]));
  if (form.has('path'))
    return {
      ...numbers,
      path: textOf(form, 'path'),
      content: optionalOf(form, 'content'),
      headers: old?.headers,
    };
  const typed = textOf(form, 'command');
  const command = typed === commandText(old).replaceAll('\n', '').trim() ? (old?.command ?? typed) : typed;
  return { ...numbers, command: typeof command === 'string' ? command : [...command] };
}
