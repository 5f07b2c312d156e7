import type { DatabaseMachine } from './databaseMachine';

export const STORE_CONTAINER = 'shop-store-1';

const PROJECT = `services:
  store: { image: 'etcd:3', volumes: ['store:/data'] }
  web:
    image: etcd:3
    command: [sh, -c, 'seq 5000 >>/logs/access; while sleep 0.1; do date >>/logs/access; done']
    stop_signal: SIGKILL
    volumes: ['logs:/logs']
volumes: { store: {}, logs: {} }
`;

/** Starts an etcd that is written to without end, and a program with a growing log. */
export async function startBusyStore(at: DatabaseMachine): Promise<void> {
  await at.machine.up('shop', PROJECT);
  await at.until(STORE_CONTAINER, 'etcdctl put moves/0 0');
  const writer = 'n=0; while sleep 0.2; do n=$((n + 1)); etcdctl put moves/$n $n; done';
  await at.machine.engine.docker('exec', '-d', STORE_CONTAINER, 'sh', '-c', writer);
}

export async function countStoreKeys(at: DatabaseMachine): Promise<number> {
  return Number(
    await at.until(STORE_CONTAINER, 'etcdctl get moves/ --prefix --keys-only | grep -c .'),
  );
}
