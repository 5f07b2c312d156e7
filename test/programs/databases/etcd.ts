import { BASE, PATH } from './base';
import type { Image, Layer } from './layers';

const PROGRAMS: Layer = {
  debian: ['etcd-server', 'etcd-client'],
  build: 'mkdir -p usr/bin && cp "$from"/usr/bin/etcd "$from"/usr/bin/etcdctl usr/bin',
};

/** It stands for the stores that a backup does not know. */
export const ETCD: Image = {
  layers: [BASE, PROGRAMS],
  config: { Cmd: ['etcd', '--data-dir', '/data/store'], Env: [`PATH=${PATH}`] },
};
