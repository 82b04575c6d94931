import { expect, test } from 'vitest';
import { releaseVolumeWarnings } from '../../../src/deploys/builds/release-volumes.ts';
import type { OpId, ProcessType } from '../../../src/ids.ts';
import { REF, volumeStage } from '../../data/volumes/volume-stage.ts';

function warningsFor(type: string | null): string {
  const view = volumeStage().show({
    mount: type === null ? null : { type: type as ProcessType, path: '/app/data', by: 'mount' as OpId },
  });
  return releaseVolumeWarnings(view, view.apps.get(REF.app)!).join('\n');
}

test('warns only of a mounted volume that the release command lacks', () => {
  expect(warningsFor('web')).toContain('kith volumes:share data release:/app/data');
  expect([warningsFor('release'), warningsFor(null)]).toEqual(['', '']);
});
