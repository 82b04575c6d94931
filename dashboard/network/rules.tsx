import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { AppProps } from '../app/props.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Section } from '../parts/basics.tsx';
import { DialogButton, fieldOf } from '../parts/dialog.tsx';
import { Field, Select, textOf } from '../parts/fields.tsx';
import { Notice } from '../parts/notice.tsx';
import { Remove } from '../parts/remove.tsx';
import { List, Table } from '../parts/table.tsx';
import { wayEffect } from '../../src/api/ways/way-effect.ts';
import { openings } from '../../src/ledger/traffic/openings.ts';

/** A field's label and an example. */
type Input = readonly [label: string, example: string];
/** `name` is the part of the key after the colon. */
type Kind = { readonly key: string; readonly label: string; readonly name?: Input; readonly value: Input };

const KINDS: readonly [Kind, ...Kind[]] = [
  { key: 'allow', label: 'Allow only some networks', value: ['Networks', 'home,203.0.113.0/24'] },
  { key: 'deny+', label: 'Block some addresses', value: ['Addresses or networks', '198.51.100.7'] },
  { key: 'basic-auth:', label: 'Ask for a password', name: ['User', 'ada'], value: ['Password', ''] },
  {
    key: 'forward-auth',
    label: 'Sign in through another app',
    value: ['App and path, or URL', 'authelia/api/authz/forward-auth'],
  },
  { key: 'exempt', label: 'Skip the login for some paths', value: ['Paths', '/health,/webhooks'] },
  {
    key: 'redirect:',
    label: 'Redirect a domain',
    name: ['From', 'www.example.com'],
    value: ['To', 'example.com'],
  },
  {
    key: 'path:',
    label: 'Send a path to another app',
    name: ['Path', 'example.com/api'],
    value: ['App', 'shop-api'],
  },
  { key: 'timeout', label: 'Wait longer for responses', value: ['Time', '5m'] },
  { key: 'compression', label: 'Compress responses', value: ['on or off', 'on'] },
  {
    key: 'header:',
    label: 'Set a response header',
    name: ['Header', 'X-Frame-Options'],
    value: ['Value', 'DENY'],
  },
  { key: 'remove-headers', label: 'Remove response headers', value: ['Headers', 'Server,X-Powered-By'] },
  { key: '', label: 'Another rule', name: ['Key', 'idle'], value: ['Value', '1h'] },
];

export function Rules({ app }: AppProps): VNode {
  const path = `/kith/apps/${app.id}/routing` as const;
  const routing = useResource(path);
  const data = routing.data && Object.entries(routing.data.rules).map(([id, value]) => ({ id, value }));
  const ways = (routing.data?.ways_in ?? []).map((way, at) => ({ ...way, id: String(at) }));
  const set = (key: string, value: string | null): Promise<unknown> =>
    api.patch(path, { rules: { [key]: value } });
  const run = (form: FormData): Promise<unknown> =>
    set(textOf(form, 'kind') + textOf(form, 'name'), fieldOf(form, 'value'));
  const tools = app.may.operate && (
    <>
      <Redirect app={app} />
      <DialogButton label="Add" title="Add a routing rule" action={{ name: 'Save', run }}>
        <RuleFields />
      </DialogButton>
    </>
  );
  return (
    <Section title="Routing rules" tools={tools}>
      <List
        from={{ ...routing, data }}
        empty="No rules. A rule can limit who may come in, or redirect requests."
        columns={{
          Rule: ({ id }) => <b>{id}</b>,
          Value: ({ value }) => value,
          Actions: ({ id, value }) =>
            app.may.operate && (
              <>
                <DialogButton
                  label="Edit"
                  title={`Edit ${id}`}
                  action={{ name: 'Save', run: (form) => set(id, fieldOf(form, 'value')) }}
                >
                  {id.startsWith('basic-auth:') ? (
                    <Password />
                  ) : (
                    <Field label="Value" name="value" value={value} />
                  )}
                </DialogButton>
                <Remove
                  name={id}
                  run={() => set(id, null)}
                  effect={effectOfRemoving(app.name, routing.data?.rules ?? {}, id)}
                />
              </>
            ),
        }}
      />
      {routing.data !== null && !('compression' in routing.data.rules) && (
        <p class="muted">Compression is {routing.data.compression_default} by default.</p>
      )}
      {ways.length > 0 && (
        <Table
          rows={ways}
          empty=""
          columns={{
            'Other ways in': ({ text }) => text,
            ...(ways.some((way) => wayEffect(way) !== '') && { Effect: wayEffect }),
          }}
        />
      )}
      {routing.data?.notes.map((note) => (
        <Notice tone="info" message={note} />
      ))}
    </Section>
  );
}

function effectOfRemoving(app: string, rules: Readonly<Record<string, string>>, key: string): string {
  const before = Object.entries(rules);
  const opened = openings(app, new Map(before), new Map(before.filter(([other]) => other !== key)));
  return opened.length === 0 ? 'This applies at once, without a restart.' : `${opened.join('. ')}.`;
}

function RuleFields(): VNode {
  const [chosen, setChosen] = useState('allow');
  const { name, value } = KINDS.find(({ key }) => key === chosen) ?? KINDS[0];
  return (
    <>
      <Select
        label="Rule"
        name="kind"
        value="allow"
        options={KINDS.map(({ key, label }) => ({ value: key, label }))}
        onChange={setChosen}
      />
      <div class="stack" key={chosen}>
        {name && <Field label={name[0]} name="name" placeholder={name[1]} />}
        {chosen === 'basic-auth:' ? (
          <Password />
        ) : (
          <Field label={value[0]} name="value" placeholder={value[1]} />
        )}
      </div>
      <p class="muted">
        The rule applies at once, and{' '}
        {chosen === 'deny+'
          ? 'addresses that you blocked before stay blocked'
          : 'replaces one with the same name'}
        .
      </p>
    </>
  );
}

function Password(): VNode {
  return <Field label="Password" name="value" type="password" autocomplete="new-password" />;
}

function Redirect({ app }: AppProps): VNode | null {
  const traffic = useResource(`/kith/apps/${app.id}/traffic`, { everyMs: 30_000 }).data;
  if (traffic === null) return null;
  const path = `/kith/apps/${app.id}/https-redirect` as const;
  const isOn = traffic.redirect !== null;
  const name = isOn ? 'Allow HTTP' : 'Require HTTPS';
  return (
    <DialogButton
      key={name}
      label={name}
      title={name}
      action={{ name: 'Save', run: () => (isOn ? api.delete(path) : api.put(path, {})) }}
    >
      <p>
        {isOn
          ? 'Requests over plain HTTP reach the app again.'
          : 'Requests over plain HTTP are redirected to HTTPS.'}
      </p>
    </DialogButton>
  );
}
