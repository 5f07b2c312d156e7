import type { SnapshotFormat } from '../../core/ports';
import { SwarmChecker } from './archive/checker';
import { archiveTexts } from './archive/texts';
import { SwarmWalker } from './archive/walker';
import { describeArchive } from './sheet';

/** The format of swarm backups. See archive/layout.ts. */
export const swarmFormat: SnapshotFormat<SwarmChecker> = {
  id: 'swarm',
  title: 'Swarm backup',
  checker: (inspect) => new SwarmChecker({ keepsHead: inspect !== undefined }),
  walker: (visitor) => new SwarmWalker(visitor),
  describe: describeArchive,
  texts: archiveTexts,
};
