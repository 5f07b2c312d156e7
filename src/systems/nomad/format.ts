import type { SnapshotFormat } from '../../core/ports';
import { NomadWalker } from './contents/walker';
import { NomadChecker } from './snapshot/checker';
import { describeSnapshot } from './snapshot/sheet';

export const nomadFormat: SnapshotFormat<NomadChecker> = {
  id: 'nomad',
  title: 'Nomad snapshot',
  checker: () => new NomadChecker(),
  walker: (visitor) => new NomadWalker(visitor),
  describe: (_, read) => describeSnapshot(read),
};
