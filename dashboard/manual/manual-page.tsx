import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { CONTENTS_PAGE, isInManual, type ManualLink } from '../../src/lib/text/manual-links.ts';
import { useOnce } from '../files/use-once.ts';
import { ApiError } from '../lib/api.ts';
import { useManualRoute } from '../lib/route.ts';
import { Loaded } from '../parts/notice.tsx';
import { fileUrl, Markdown } from './markdown.tsx';

const READ_MS_MAX = 30_000;

export function ManualPage(): VNode {
  const { path, anchor } = useManualRoute();
  return <Page key={path} path={path || CONTENTS_PAGE} anchor={anchor} />;
}

function Page({ path, anchor }: ManualLink): VNode {
  const page = useOnce(path, () => readPage(path));
  useEffect(() => void scrollToHeading(anchor), [anchor, page.data]);
  return (
    <div class="stack">
      {path !== CONTENTS_PAGE && (
        <p>
          <a href="#/manual">All pages</a>
        </p>
      )}
      <Loaded from={page}>{(text) => <Markdown page={path} text={text} />}</Loaded>
    </div>
  );
}

async function readPage(path: string): Promise<string> {
  const missing = new ApiError(
    404,
    'The manual has no such page',
    'An upgrade may have moved it. Look under "All pages"',
  );
  if (!isInManual(path)) throw missing;
  const response = await fetch(fileUrl(path), { signal: AbortSignal.timeout(READ_MS_MAX) });
  if (!response.ok) throw response.status === 404 ? missing : new Error(response.statusText);
  return response.text();
}

async function scrollToHeading(anchor: string): Promise<void> {
  const heading = document.getElementById(anchor);
  // A picture that arrives later would push the heading out of view.
  await Promise.allSettled([...document.images].map((picture) => picture.decode()));
  heading?.focus({ preventScroll: true });
  heading?.scrollIntoView();
}
