import type { VNode } from 'preact';
import { CLUSTER_SETTINGS, type ClusterSetting } from '../../src/ledger/settings/setting-types.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Badge, Section } from '../parts/basics.tsx';
import { DialogButton } from '../parts/dialog.tsx';

type Texts = { readonly title: string; readonly on: string; readonly off: string };

const TEXTS: Readonly<Record<ClusterSetting, Texts>> = {
  'private-names': {
    title: 'Private names',
    on: "Apps' default names answer only to the home network. Visitors from the internet need a custom or public domain.",
    off: "Apps' default names answer everyone who reaches a host, unless an app has its own rules.",
  },
  'local-names': {
    title: 'Local names',
    on: "Apps answer at APP.local. Every device on the home network can look up the apps' names.",
    off: 'Apps do not answer at APP.local.',
  },
  'check-releases': {
    title: 'Release checks',
    on: 'Kith asks each new release for its front page, and notices if it answers with errors.',
    off: 'Kith does not ask a new release for its front page.',
  },
  'patch-stacks': {
    title: 'Weekly security fixes',
    on: "Debian's security fixes reach apps and databases each week. After a fix, dynos restart one at a time.",
    off: "Debian's security fixes arrive only when you update the stack.",
  },
};

export function ClusterSettings(): VNode | null {
  const settings = useResource('/kith/cluster').data?.settings;
  if (settings === undefined) return null;
  return (
    <Section title="Cluster settings">
      {CLUSTER_SETTINGS.map((name) => (
        <Setting key={name} name={name} isOn={settings[name] === true} />
      ))}
    </Section>
  );
}

function Setting({ name, isOn }: { readonly name: ClusterSetting; readonly isOn: boolean }): VNode {
  const { title, on, off } = TEXTS[name];
  const label = isOn ? 'Turn off' : 'Turn on';
  const run = (): Promise<unknown> => api.patch('/kith/cluster', { settings: { [name]: !isOn } });
  return (
    <div class="card stack">
      <div class="row spread">
        <h3>
          {title} <Badge state={isOn ? 'on' : 'off'} />
        </h3>
        <DialogButton title={`${label} ${title.toLowerCase()}`} action={{ name: label, run }}>
          <p>{isOn ? off : on}</p>
        </DialogButton>
      </div>
      <p>{isOn ? on : off}</p>
    </div>
  );
}
