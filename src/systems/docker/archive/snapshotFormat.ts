import type { SnapshotFormat } from '../../../core/ports';
import { SwarmChecker } from './checker';
import { archiveTexts } from './texts';
import { SwarmWalker } from './walker';
import { describeArchive } from '../sheet';

/** The format of the backups of Docker and Docker Swarm. See layout.ts. */
export const swarmFormat: SnapshotFormat<SwarmChecker> = {
  id: 'swarm',
  title: 'Docker backup',
  checker: (inspect) => new SwarmChecker({ keepsHead: inspect !== undefined }),
  walker: (visitor) => new SwarmWalker(visitor),
  describe: describeArchive,
  texts: archiveTexts,
  async selfContained(request, context) {
    const { selfContainedArchive } = await import('../data/incremental/restore/selfContained');
    return selfContainedArchive(request, context);
  },
};
