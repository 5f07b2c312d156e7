import type { SnapshotFormat } from '../../../core/ports';
import { describeBackup } from './sheet';
import { KubernetesChecker } from './checker';
import { kubernetesWalker } from './walker';

export const kubernetesFormat: SnapshotFormat<KubernetesChecker> = {
  id: 'kubernetes',
  title: 'Kubernetes backup',
  checker: (inspect) => new KubernetesChecker(inspect),
  walker: kubernetesWalker,
  describe: describeBackup,
};
