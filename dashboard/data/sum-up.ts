import { distinctData, rankOf } from '../../src/api/inventory/describe-data.ts';
import type { DataResource, SurvivalAnswer } from '../../src/api/inventory/inventory-types.ts';

export type Question = 'dead_host' | 'deletion' | 'fire';
export type Reason = { readonly answer: SurvivalAnswer; readonly data: readonly DataResource[] };

export type Summary = {
  readonly worst: SurvivalAnswer;
  readonly headline: string;
  /** Each reason once, the worst first. */
  readonly reasons: readonly Reason[];
};

/** It differs for each backup, and the list shows it. */
const AGE = /, \d[\w .]* old(?=,|$)/;

/** What one accident would do to all data. Null if there is none. */
export function sumUp(all: readonly DataResource[], question: Question): Summary | null {
  const judged = distinctData(all);
  const answerOf = ({ [question]: answer }: DataResource): SurvivalAnswer => ({
    ...answer,
    text: answer.text.replace(AGE, ''),
  });
  const reasons = [...Map.groupBy(judged, (data) => JSON.stringify(answerOf(data))).values()]
    .flatMap((data) => (data[0] === undefined ? [] : { answer: answerOf(data[0]), data }))
    .toSorted((a, b) => rankOf(b.answer) - rankOf(a.answer) || b.data.length - a.data.length);
  const worst = reasons[0]?.answer;
  if (worst === undefined) return null;
  const count = judged.filter((data) => data[question].verdict === worst.verdict).length;
  return { worst, reasons, headline: headlineOf(worst.verdict, count, judged.length) };
}

function headlineOf(verdict: SurvivalAnswer['verdict'], count: number, total: number): string {
  const share = count === total ? 'All data' : `${count} of ${total}`;
  return {
    yes: `${share} survives`,
    partly: `${share} ${count === total || count === 1 ? 'is' : 'are'} only partly safe`,
    unknown: `${share} might be lost`,
    no: `${share} would be lost`,
  }[verdict];
}
