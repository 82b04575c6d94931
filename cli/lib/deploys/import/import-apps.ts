import type { ImportStage } from '../../../../src/ledger/imports/import-types.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { explainBrokenResponse } from '../../print/print-error.ts';
import { databasesOf } from './addon-steps.ts';
import { abortCutover, cutOver } from './cutover.ts';
import { ageCopies } from './data-steps.ts';
import { dnsRecords, printDnsRecords, type DnsRecord } from './dns-records.ts';
import { untilUp } from './formation.ts';
import { ImportState } from './import-state.ts';
import { runSteps, type ImportOptions, type Move } from './move.ts';
import { mustBePossible } from './obstacles.ts';
import { planImport, titlesOf, type Plan } from './plan.ts';
import { volumePartners } from './volume-steps.ts';
import type { Source } from './source.ts';
import { nameApp } from '../../../../src/lib/text/name-app.ts';
import { defaultUrl } from '../../../../src/lib/names/app-urls.ts';

/** One app in the output of `--json`. */
export type ImportReport = {
  readonly source: string;
  app: string | null;
  /** Null if the app does not exist here. */
  stage: ImportStage | null;
  plan: readonly string[];
  warnings: readonly string[];
  counts: Move['counts'];
  dns: readonly DnsRecord[];
  error: string | null;
};

type Entry = Plan & { readonly report: ImportReport };

/** One run of `kith import`. A failure stops only that app and the apps that share a database or volume with it. */
export class ImportRun {
  readonly reports: ImportReport[] = [];
  readonly failures: CliError[] = [];
  readonly #entries: Entry[] = [];
  readonly #context: Context;
  readonly #source: Source;
  readonly #options: ImportOptions;

  constructor(context: Context, source: Source, options: ImportOptions) {
    this.#context = context;
    this.#source = source;
    this.#options = options;
  }

  get hasWork(): boolean {
    return this.reports.some(({ plan, error }) => error === null && plan.length > 0);
  }

  async plan(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#read(name);
    const together = this.#entries.map(({ move }) => move.app.name);
    for (const group of bySharedData(this.#entries)) {
      await this.#attempt(
        group.map(({ report }) => report),
        async () => {
          for (const { move } of group) await mustBePossible(move, together);
        },
      );
    }
    if (!this.#context.screen.isJson) for (const { report } of this.#entries) this.#printPlan(report);
  }

  async apply(): Promise<void> {
    for (const group of bySharedData(this.#entries.filter(({ report }) => report.error === null))) {
      await this.#attempt(
        group.map(({ report }) => report),
        () => this.#applyGroup(group),
      );
      for (const entry of group) await this.#attempt([entry.report], () => this.#conclude(entry));
    }
  }

  async #read(name: string): Promise<void> {
    const source = this.#source;
    const report: ImportReport = {
      source: name,
      app: null,
      stage: null,
      plan: [],
      warnings: [],
      counts: {},
      dns: [],
      error: null,
    };
    this.reports.push(report);
    await this.#attempt([report], async () => {
      const app = await this.#context.screen.progress(`Reading ${name} at ${source.label}`, () =>
        source.readApp(name),
      );
      const plan = await planImport(this.#context, source, app, this.#options);
      const { state, warnings, counts } = plan.move;
      Object.assign(report, {
        app: state.name,
        stage: state.isNew ? null : state.stage,
        plan: titlesOf(plan),
        warnings,
        counts,
      });
      this.#entries.push({ ...plan, report });
    });
  }

  async #applyGroup(group: readonly Plan[]): Promise<void> {
    const moves = group.map(({ move }) => move);
    const busy = group.filter((plan) => titlesOf(plan).length > 0).map(({ move }) => move);
    if (busy.length === 0) return;
    using _ = ImportState.fence(
      this.#context.api,
      moves.map(({ state }) => state),
    );
    for (const { state } of busy) await state.claim();
    if (this.#options.isAbort) {
      for (const move of moves) await abortCutover(this.#source, move);
      return;
    }
    for (const { move, storage } of group) await runSteps(move, storage);
    for (const { move, rest } of group) await runSteps(move, rest);
    for (const move of moves) ageCopies(move);
    if (!this.#options.isCutover) return;
    await cutOver(this.#source, moves);
    for (const move of busy)
      await runSteps(move, [{ title: 'Wait for the dynos', run: () => untilUp(move.context, move.state) }]);
  }

  async #conclude({ move: { state }, report }: Entry): Promise<void> {
    const { api, screen } = this.#context;
    if (state.isNew) return;
    await state.save();
    report.stage = state.stage;
    if (state.stage === 'done') report.dns = await dnsRecords(this.#context, state.path);
    if (screen.isJson) return;
    if (this.#options.isAbort && report.error === null)
      return screen.line(
        `${state.source.name} stays at ${state.source.platform}. Its copy here is a preview.`,
      );
    if (report.error !== null && state.stage !== 'done') return;
    const app = await api.get(state.path);
    // The custom domains lead to the old platform until their DNS records change.
    screen.line(
      state.stage === 'done'
        ? `${state.name} has moved to ${defaultUrl(app)}`
        : `Try ${state.name} at ${defaultUrl(app)} and add --cutover when it works.`,
    );
    printDnsRecords(this.#context, report.dns);
  }

  #printPlan({ source, app, stage, plan, warnings }: ImportReport): void {
    const { screen } = this.#context;
    screen.heading(`Plan for ${source}${app === source ? '' : ` as ${app}`}`);
    screen.lines(plan.map((title) => `  - ${title}`));
    if (plan.length === 0)
      screen.line(
        stage === 'done' ? '  It has been cut over, so nothing is imported again.' : '  Nothing has changed.',
      );
    if (warnings.length > 0)
      screen.lines(['Check these:', ...warnings.map((text) => `  ! ${nameApp(text, app ?? undefined)}`)]);
    screen.line();
  }

  async #attempt(reports: readonly ImportReport[], work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (thrown) {
      const error = explainBrokenResponse(thrown);
      if (!(error instanceof CliError)) throw error;
      this.failures.push(error);
      for (const report of reports) report.error ??= [error.message, error.hint].filter(Boolean).join('. ');
    }
  }
}

function bySharedData(entries: readonly Entry[]): readonly (readonly Entry[])[] {
  const idsOf = (group: readonly Entry[]): Set<string> =>
    new Set(
      group.flatMap(({ move: { app } }) =>
        [app, ...databasesOf(app), ...volumePartners(app)].map(({ id }) => id),
      ),
    );
  return entries.reduce<Entry[][]>((groups, entry) => {
    const joined = groups.filter((group) => !idsOf(group).isDisjointFrom(idsOf([entry])));
    return [...groups.filter((group) => !joined.includes(group)), [...joined.flat(), entry]];
  }, []);
}
