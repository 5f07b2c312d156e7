import type { SnapshotFormat } from '../../core/ports';
import { SwarmChecker } from './archive/checker';
import { archiveTexts } from './browse/texts';
import { SwarmWalker } from './browse/walker';
import { describeArchive } from './browse/sheet';

/** The format of the backups of Docker and Docker Swarm. See layout.ts. */
export const swarmFormat: SnapshotFormat<SwarmChecker> = {
  id: 'swarm',
  title: 'Docker backup',
  checker: (inspect) => new SwarmChecker({ keepsHead: inspect !== undefined }),
  walker: (visitor) => new SwarmWalker(visitor),
  describe: describeArchive,
  texts: archiveTexts,
  async selfContained(request, context) {
    const { selfContainedArchive } = await import('./data/incremental/restore/selfContained');
    return selfContainedArchive(request, context);
  },
};
