import type { VNode } from 'preact';
import { pageOfProblem } from '../../src/monitoring/problems/problem-pages.ts';
import { manualLink } from '../lib/route.ts';

export function ProblemLink({ id }: { readonly id: string }): VNode {
  const [path = '', anchor] = pageOfProblem(id).split('#');
  return (
    <p>
      <a href={manualLink(path, anchor)}>Read more in the manual</a>
    </p>
  );
}
