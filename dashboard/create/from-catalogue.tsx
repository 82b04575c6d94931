import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { describeNeeds, noHostWarning } from '../../src/api/entry-needs.ts';
import type { InstallSource } from '../../src/api/endpoints/installs.ts';
import type { CatalogueEntryResource } from '../../src/api/install.ts';
import { useResource } from '../lib/resource.ts';
import { Icon } from '../icons/icon.tsx';
import { Checkbox, Field, isChecked, More, optionalOf, Select, textOf } from '../parts/fields.tsx';
import { Loaded, Warnings } from '../parts/notice.tsx';
import type { PageProps } from '../props.ts';
import { HostChoice, InstallForm } from './install-form.tsx';
import { Entries } from './entries.tsx';
import { programTitle } from '../icons/programs.ts';
import { Prose } from '../parts/basics.tsx';
import { formatMiB } from '../../src/lib/text/format-size.ts';

type EntryProps = Pick<PageProps, 'overview'> & { readonly entry: CatalogueEntryResource };

const SWITCH_OPTIONS = [
  { value: '', label: 'Default' },
  { value: 'true', label: 'On' },
  { value: 'false', label: 'Off' },
];

export function FromCatalogue({ overview, route }: PageProps): VNode {
  return (
    <Loaded from={useResource('/kith/catalogue', { everyMs: null })}>
      {(entries) => {
        const entry = entries.find(({ name }) => name === route.tab);
        return entry ? (
          <EntryForm key={entry.name} entry={entry} overview={overview} />
        ) : (
          <Entries entries={entries} />
        );
      }}
    </Loaded>
  );
}

function EntryForm({ entry, overview }: EntryProps): VNode {
  const [answers, setAnswers] = useState<Readonly<Record<string, string>>>({});
  const savedMiB = Object.entries(entry.switches).reduce(
    (sum, [name, mib]) => sum + (answers[name] === 'false' ? mib : 0),
    0,
  );
  const needs = { memory_mib: entry.memory_mib - savedMiB, disk_mib: entry.disk_mib };
  const warning = noHostWarning(programTitle(entry.name), needs, overview.peers, null);
  return (
    <>
      <div class="heading">
        <Icon name={entry.name} />
        <div>
          <h2>{programTitle(entry.name)}</h2>
          <p class="muted">
            {entry.summary} ·{' '}
            <a href={entry.source} target="_blank">
              Home page
            </a>
          </p>
        </div>
      </div>
      <InstallForm
        overview={overview}
        verb="Install"
        usualName={entry.name}
        sourceOf={(form) => sourceOf(entry, form)}
        isProject
      >
        <p>
          It needs {describeNeeds(needs)} (
          {entry.memory_source === null ? (
            'an estimate'
          ) : (
            <a href={entry.memory_source} target="_blank">
              from its manual
            </a>
          )}
          ). <Prose text={entry.requires.join(' ')} />
        </p>
        <Warnings messages={warning === null ? [] : [warning]} />
        {entry.asks.filter((ask) => ask.default === null || ask.kind === 'folder').map(askField)}
        {entry.asks
          .filter(({ kind }) => kind === 'switch')
          .map(({ name, question }) => (
            <Select
              key={name}
              label={question}
              name={`ask-${name}`}
              hint={`Without it, the program needs ${formatMiB(entry.switches[name] ?? 0)} less memory.`}
              options={SWITCH_OPTIONS}
              onChange={(value) => setAnswers({ ...answers, [name]: value })}
            />
          ))}
        <HostChoice overview={overview} needs={needs} />
        <More>
          {entry.asks
            .filter((ask) => ask.default !== null && !['switch', 'folder'].includes(ask.kind))
            .map(askField)}
          <Field
            label="Address"
            name="url"
            placeholder="https://notes.example.com"
            hint="By default, the app's own URL."
            isOptional
          />
          <Field
            label="Registry mirror"
            name="mirror"
            hint="Pulls all images from this registry."
            isOptional
          />
          <Checkbox label="Back up every night" name="backups" isChecked />
          {overview.peers.length > 1 ? (
            <Checkbox
              label="Keep live copies on another host"
              name="copies"
              hint="Needs two hosts with Docker."
              isChecked
            />
          ) : (
            // Without the field, the volumes would get no copies on a host that joins later.
            <input type="hidden" name="copies" value="on" />
          )}
        </More>
      </InstallForm>
    </>
  );
}

function askField(ask: CatalogueEntryResource['asks'][number]): VNode {
  const named = { label: ask.question, name: `ask-${ask.name}` };
  return ask.kind === 'consent' ? (
    <Checkbox {...named} isRequired />
  ) : (
    <Field {...named} placeholder={ask.example} isOptional={ask.default !== null} />
  );
}

function sourceOf({ name: entry, asks }: CatalogueEntryResource, form: FormData): InstallSource {
  // An empty field keeps the answer of an earlier install, or else the default.
  const answers = asks.flatMap(({ name, kind }) => {
    const text = textOf(form, `ask-${name}`);
    return text === '' ? [] : [[name, kind === 'consent' ? 'yes' : text] as const];
  });
  return {
    type: 'catalogue',
    entry,
    answers: Object.fromEntries(answers),
    url: optionalOf(form, 'url'),
    mirror: optionalOf(form, 'mirror'),
    peer: optionalOf(form, 'peer'),
    backups: isChecked(form, 'backups'),
    live_copies: isChecked(form, 'copies'),
  };
}
