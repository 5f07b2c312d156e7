import type { FormatInfo } from '../../../core/ports';
import {
  detectArchiveProduct,
  detectStateProduct,
  mayBeDamagedArchive,
} from '../../shared/raft/product';
import { isSavedObjects, SAVED_OBJECTS_KIND } from './savedObjectsMark';

/** The format of `consul snapshot save`, including Enterprise: a gzipped tar with `state.bin`. */
export const consulFormatInfo: FormatInfo = {
  id: 'consul',
  ending: '.snap',
  packing: 'gzip',
  fallbackFor: ['gzip', 'any'],
  editors: ['clusterBackup.snapshot', 'clusterBackup.raftState'],
  identify(head) {
    if (isSavedObjects(head)) return SAVED_OBJECTS_KIND;
    if (detectStateProduct(head) === 'consul') {
      return { id: 'consulState', title: "state.bin of a Consul server's Raft folder" };
    }
    const product = detectArchiveProduct(head);
    // A newer Consul may write another header.
    const isOurs = product === 'consul' || product === 'unknown';
    return isOurs ? { id: 'consul', title: 'Consul snapshot' } : undefined;
  },
  mayBeDamaged: mayBeDamagedArchive,
  load: async () => (await import('../snapshotFormat')).consulFormat,
};
