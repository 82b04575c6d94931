import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { UpgradeStepsResource } from '../../src/api/hosts/upgrade-step.ts';
import {
  batchesOf,
  countSteps,
  dueBatches,
  groupNotes,
  isOpen,
  isUnderWay,
  needsConsent,
  sharedSteps,
  STATE_WORDS,
  type Batch,
  type SharedStep,
} from '../../src/hosts/upgrades/finish/step-lists.ts';
import { counted } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { useRoute } from '../lib/route.ts';
import { useStore } from '../lib/store.ts';
import { Badge, Prose, Section } from '../parts/basics.tsx';
import { Dialog, DialogButton } from '../parts/dialog.tsx';
import { Notice } from '../parts/notice.tsx';
import { Secret } from '../parts/secret.tsx';
import { applySteps, declineSteps, stepsRun } from './apply-steps.ts';
import { listSome } from '../../src/lib/text/list-some.ts';

const NOTES_MAX = 3;

/** The list of `kith upgrade:finish`. A new cluster shows nothing. */
export function UpgradeSteps(): VNode | null {
  const { data: list } = useResource('/kith/upgrade/steps', { everyMs: 3_000 });
  const run = useStore(stepsRun);
  const top = useRef<HTMLDivElement>(null);
  const isWanted = useRoute().tab === 'upgrade' && list !== null;
  useEffect(() => {
    if (isWanted) top.current?.scrollIntoView();
  }, [isWanted]);
  if (list === null) return null;
  const all = [
    ...list.steps.map((step) => ({ step, batches: [{ site: null, steps: [step] }], sites: [], notes: [] })),
    ...sharedSteps(list),
  ];
  if (all.length === 0 && run === null) return null;
  const own = all.filter(({ step, sites }) => isOpen(step) && sites.length === 0);
  const atSites = all.filter(({ step, sites }) => isOpen(step) && sites.length > 0);
  const declined = all.filter(({ step }) => !isOpen(step));
  const canApply = batchesOf(list, needsConsent).length > 0;
  return (
    <div ref={top}>
      <Section
        title="Finish the upgrade"
        tools={canApply && <Apply label="Apply all" title="Apply all steps" batches={dueBatches(list)} />}
      >
        <div class="stack">
          <p role="status">{summaryOf(list)}</p>
          {run !== null && <Notice tone={run.tone} message={run.message} />}
          {groupNotes(list.sites).map(({ sites, text }) => (
            <Notice tone="info" message={sites.join(', ')} hint={text} />
          ))}
          {own.length > 0 && <Steps all={own} />}
          {atSites.length > 0 && (
            <>
              <h3>At the sites</h3>
              <Steps all={atSites} />
            </>
          )}
          {declined.length > 0 && (
            <details>
              <summary>{counted(declined.length, 'declined step')}</summary>
              <Steps all={declined} />
            </details>
          )}
        </div>
      </Section>
    </div>
  );
}

function summaryOf(list: UpgradeStepsResource): string {
  const [open, underWay] = [batchesOf(list, isOpen), batchesOf(list, isUnderWay)];
  if (underWay.length > 0) return `Under way: ${countSteps(underWay)}.`;
  if (open.length === 0) return 'No step is left.';
  return `Left to do: ${countSteps(open)}. A new cluster has all this already. Nothing changes until you confirm.`;
}

function Steps({ all }: { readonly all: readonly SharedStep[] }): VNode {
  return (
    <ul class="upgrade-steps">
      {all.map((each) => (
        <Step key={`${each.step.id} ${each.sites.length > 0 && each.step.state}`} {...each} />
      ))}
    </ul>
  );
}

function Step({ step, batches, sites, notes }: SharedStep): VNode {
  const { id, state, gain, cost, for_scripts: forScripts, note, command } = step;
  const name = sites.length === 0 ? id : `${id} at ${listSome(sites)}`;
  // A site's text is never formatted.
  const siteNotes = notes.map((each) => (
    <p>
      {listSome(each.sites)}: {each.text}
    </p>
  ));
  return (
    <li>
      <div>
        <strong>
          <Prose text={gain} />
        </strong>
        <p>
          <span class="muted">{name}</span> {state !== 'pending' && <Badge state={STATE_WORDS[state]} />}
        </p>
        {Object.entries({ Cost: cost, Scripts: forScripts, Note: note }).map(
          ([label, text]) =>
            text !== null && (
              <p>
                <span class="muted">{label}:</span> <Prose text={text} />
              </p>
            ),
        )}
        {notes.length > NOTES_MAX ? (
          <details>
            <summary>{counted(notes.length, 'note')} from the sites</summary>
            {siteNotes}
          </details>
        ) : (
          siteNotes
        )}
        {command && <Secret label={`Command to run on ${command.host}`} text={command.text} />}
      </div>
      <div class="row">
        {needsConsent(step) && <Apply label="Apply" title={`Apply ${name}`} batches={batches} />}
        {state === 'declined' && <Apply label="Apply" title={`Apply ${name} after all`} batches={batches} />}
        {state !== 'declined' && state !== 'applying' && (
          <DialogButton
            title={`Decline ${name}`}
            action={{ name: 'Decline', run: () => declineSteps(batches) }}
          >
            <p>Kith stops offering this step. You can take that back here.</p>
          </DialogButton>
        )}
      </div>
    </li>
  );
}

type ApplyProps = { readonly label: string; readonly title: string; readonly batches: readonly Batch[] };

/** The dialog keeps the steps that it opened with, so that the user confirms only what they have seen. */
function Apply({ label, title, batches }: ApplyProps): VNode {
  const [seen, setSeen] = useState<readonly Batch[] | null>(null);
  const isBusy = useStore(stepsRun)?.isRunning === true;
  return (
    <>
      <button
        type="button"
        aria-label={title}
        aria-haspopup="dialog"
        disabled={isBusy}
        onClick={() => setSeen(batches)}
      >
        {label}
      </button>
      {seen && (
        <Dialog
          title={title}
          action={{ name: 'Apply', run: () => Promise.resolve(void applySteps(seen)) }}
          onClose={() => setSeen(null)}
        >
          <p>Kith applies {countSteps(seen)}, one at a time, and stops at a failure.</p>
          {seen.some(({ site }) => site !== null) && <p>Keep this tab open until the last site has begun.</p>}
        </Dialog>
      )}
    </>
  );
}
