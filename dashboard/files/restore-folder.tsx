import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { restoreFailure, restoreProgress, restoreSummary } from '../../src/api/data/folder-words.ts';
import { shownOf } from '../../src/api/files/raw-path.ts';
import { WHILE_COPYING } from '../data/limits.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { Dialog, type Opened } from '../parts/dialog.tsx';
import { Checkbox } from '../parts/fields.tsx';
import { Changed } from '../parts/notice.tsx';
import type { Place } from './links.ts';

type Props = Place & Opened & { readonly onRestored?: () => void };

/** For a backup of a host folder. */
export function RestoreFolderDialog({ source, path, title, onClose, onRestored }: Props): VNode {
  const [overwrite, setOverwrite] = useState(false);
  const [, backup = ''] = source.id.split('.');
  const progress = useResource(`/kith/folders/${source.volume}/restore`, { everyMs: 2_000 }).data;
  async function run(): Promise<VNode> {
    const done = await api.post(
      `/kith/folders/${source.volume}/restore`,
      { backup, path: shownOf(path) || null, overwrite },
      WHILE_COPYING,
    );
    if (done.added + done.replaced > 0) onRestored?.();
    const failure = restoreFailure(done);
    const warnings = failure === null ? done.warnings : [failure, ...done.warnings];
    return <Changed text={restoreSummary(done)} warnings={warnings} />;
  }
  return (
    <Dialog
      title={title}
      onClose={onClose}
      action={{
        name: 'Restore',
        run,
        result: (shown) => shown,
        confirm: overwrite ? source.volume : undefined,
      }}
    >
      <p>This adds the files that the host folder {source.volume} lacks. It deletes nothing.</p>
      {progress?.running === true && <p role="status">Restoring: {restoreProgress(progress)}</p>}
      {path !== '' && (
        <Checkbox
          label={`Also overwrite ${shownOf(path)}`}
          name="overwrite"
          hint="Kith keeps no copy of the present files."
          onChange={setOverwrite}
        />
      )}
    </Dialog>
  );
}
