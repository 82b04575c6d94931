import type { AppId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { type Register, writtenBy } from '../register.ts';
import type { History, HistoryBody, HistoryReport, HistoryWish } from './history-types.ts';

export type HistoriesState = ReadonlyMap<
  AppId,
  { readonly wish: Register<HistoryWish>; readonly report: Register<HistoryReport> }
>;

export function applyHistory(state: HistoriesState, op: FoldOp, body: HistoryBody): HistoriesState {
  const { wish = [], report = [] } = state.get(body.server) ?? {};
  return new Map(state).set(
    body.server,
    body.kind === 'history.set'
      ? { wish: writtenBy(op, wish, body.wish), report }
      : { wish, report: writtenBy(op, report, body.report) },
  );
}

export function toHistories(state: HistoriesState): ReadonlyMap<AppId, History> {
  const histories = [...state].flatMap(
    ([
      app,
      {
        wish: [wish],
        report,
      },
    ]): [AppId, History][] => {
      // Both sides of a split may have begun a store, and neither must be forgotten.
      const all = report.flatMap(({ value }) => value.stores);
      const stores = all.filter((store, at) => all.findIndex(({ id }) => id === store.id) === at);
      return wish === undefined
        ? []
        : [[app, { ...wish.value, stores, problem: report[0]?.value.problem ?? null }]];
    },
  );
  return new Map(histories.sort(([a], [b]) => (a < b ? -1 : 1)));
}
