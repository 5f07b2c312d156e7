import type { SnapshotFormat } from '../../../core/ports';
import { EtcdChecker } from './checker';
import { describeSnapshot } from './sheet';
import { etcdWalker } from './walker';
import type { ObjectFormat } from '../../kubernetes/objects/objectFormat';
import { readObjects } from '../kubernetes/readObjects';

export const etcdFormat: SnapshotFormat<EtcdChecker> & ObjectFormat = {
  id: 'etcd',
  title: 'snapshot of etcd',
  keyed: true,
  checker: () => new EtcdChecker(),
  walker: etcdWalker,
  walksCopy: true,
  describe: describeSnapshot,
  kubernetesObjects: readObjects,
};
