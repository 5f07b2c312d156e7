import type { SnapshotFormat } from '../../../core/ports';
import { SwarmChecker } from './checker';
import { archiveTexts } from './texts';
import { SwarmWalker } from './walker';
import { describeArchive } from '../sheet';

/** The format of swarm backups. See layout.ts. */
export const swarmFormat: SnapshotFormat<SwarmChecker> = {
  id: 'swarm',
  title: 'Swarm backup',
  checker: (inspect) => new SwarmChecker({ keepsHead: inspect !== undefined }),
  walker: (visitor) => new SwarmWalker(visitor),
  describe: describeArchive,
  texts: archiveTexts,
};
