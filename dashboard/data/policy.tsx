import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { BodyAt } from '../../src/api/client.ts';
import {
  describePolicy,
  EFFECT_TITLES,
  FAILOVER_COST,
  type PolicyPlanResource,
  type PolicyResource,
} from '../../src/api/data/policy.ts';
import { DEFAULT_POLICY } from '../../src/ledger/protection/policy.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Prose } from '../parts/basics.tsx';
import { Dialog, Opener, type Opened } from '../parts/dialog.tsx';
import { Checkbox, Field, isChecked, More, numberOf, Select, textOf } from '../parts/fields.tsx';
import { Loaded } from '../parts/notice.tsx';
import { Card } from './card.tsx';

type Change = BodyAt<'PATCH', '/kith/protection'>;
type Props = { readonly policy: PolicyResource };

const OFF = { Volumes: 'get no copies or backups unless you set them up one by one' };
const PACES = [
  { value: 'patient', label: '5 minutes, which outlasts a reboot' },
  { value: 'fast', label: '30 seconds' },
] as const;

export function PolicyCard(): VNode {
  return <Loaded from={useResource('/kith/protection')}>{(policy) => <Summary policy={policy} />}</Loaded>;
}

function Summary({ policy }: Props): VNode {
  const [state, verb] = isOn(policy) ? ['on', 'Change'] : ['off', 'Turn on'];
  const facts = isOn(policy) ? describePolicy(policy) : OFF;
  return (
    <Card
      name="Protection policy"
      state={isOn(policy) && policy.why_paused !== null ? 'paused' : state}
      facts={{ ...facts, 'Paused while': policy.why_paused ?? undefined }}
    >
      <Opener label={verb} title={`${verb} the protection policy`} isHidden={!mayAdminister()}>
        {(opened) => <Editor {...opened} policy={policy} />}
      </Opener>
    </Card>
  );
}

function Editor({ policy, ...opened }: Props & Opened): VNode {
  const [seen, setSeen] = useState<{ readonly change: Change; readonly plan: PolicyPlanResource } | null>(
    null,
  );
  const preview = async (form: FormData): Promise<void> => {
    const change = changeOf(form, policy);
    setSeen({ change, plan: await api.post('/kith/protection/preview', change) });
  };
  if (seen === null)
    return (
      <Dialog key="edit" {...opened} action={{ name: 'Preview', run: preview, result: () => null }}>
        <Settings policy={policy} />
      </Dialog>
    );
  return (
    <Dialog
      key="apply"
      {...opened}
      action={{ name: 'Apply', run: () => api.patch('/kith/protection', seen.change) }}
    >
      <Effects plan={seen.plan} />
    </Dialog>
  );
}

function Settings({ policy }: Props): VNode {
  const isOff = !isOn(policy);
  return (
    <>
      <Checkbox
        label="Back up all volumes and databases"
        name="backups"
        isChecked={isOff || policy.backups}
      />
      <Checkbox label="Keep a live copy on a second host" name="copies" isChecked={isOff || policy.copies} />
      <Checkbox
        label="Fail over with three hosts"
        name="failover"
        isChecked={isOff || policy.failover}
        hint={`${FAILOVER_COST}.`}
      />
      <Select label="Wait for a silent host" name="pace" options={PACES} value={policy.pace ?? 'fast'} />
      <Checkbox label="Include live copies that now wait for a command" name="adopt" />
      <More>
        {policy.outside && (
          <Checkbox
            label="Keep backing up to targets that were named for other data"
            name="outside"
            isChecked
          />
        )}
        <Field label="Time of backups" name="cron" value={policy.cron} hint="A cron expression" />
        <Field label="Time zone" name="zone" value={policy.time_zone} />
        <Field label="Backups to keep" name="keep" type="number" min={1} value={policy.keep} />
        <Field
          label="Days between test restores"
          name="days"
          type="number"
          min={0}
          value={policy.test_days || (isOff ? DEFAULT_POLICY.proofDays : 0)}
          hint="0 turns them off"
        />
        <Field
          label="Space for a test restore, in MiB"
          name="budget"
          type="number"
          min={1}
          value={policy.test_budget_mib}
        />
      </More>
    </>
  );
}

function Effects({ plan: { effects } }: { readonly plan: PolicyPlanResource }): VNode {
  return (
    <>
      {!effects.some(({ kind }) => kind === 'change') && <p>No existing copy or schedule changes.</p>}
      {EFFECT_TITLES.filter(([kind]) => effects.some((each) => each.kind === kind)).map(([kind, title]) => (
        <div key={kind}>
          <b>{title}</b>
          <ul>
            {effects
              .filter((each) => each.kind === kind)
              .map(({ subject, text }) => (
                <li key={subject + text}>
                  <Prose text={`The ${subject} ${text}.`} />
                </li>
              ))}
          </ul>
        </div>
      ))}
    </>
  );
}

function changeOf(form: FormData, before: PolicyResource): Change {
  const pace = form.get('pace') === 'patient' ? 'patient' : 'fast';
  return {
    copies: isChecked(form, 'copies'),
    failover: isChecked(form, 'failover'),
    ...((before.pace !== undefined || pace === 'patient') && { pace }),
    backups: isChecked(form, 'backups'),
    ...(before.outside && !isChecked(form, 'outside') && { outside: false }),
    adopt: isChecked(form, 'adopt'),
    cron: textOf(form, 'cron'),
    time_zone: textOf(form, 'zone'),
    keep: numberOf(form, 'keep'),
    test_days: numberOf(form, 'days'),
    test_budget_mib: numberOf(form, 'budget'),
  };
}

function isOn({ copies, failover, backups }: PolicyResource): boolean {
  return copies || failover || backups;
}
