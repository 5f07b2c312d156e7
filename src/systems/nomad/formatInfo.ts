import type { FormatInfo } from '../../core/ports';
import { detectArchiveProduct } from '../shared/raft/product';

/** The format of `nomad operator snapshot save`. */
export const nomadFormatInfo: FormatInfo = {
  id: 'nomad',
  ending: '.snap',
  packing: 'gzip',
  editors: ['clusterBackup.snapshot'],
  identify: (head) =>
    detectArchiveProduct(head) === 'nomad' ? { id: 'nomad', title: 'Nomad snapshot' } : undefined,
  load: async () => (await import('./format')).nomadFormat,
};
