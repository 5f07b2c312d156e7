import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { EtcdCluster } from '../../../src/systems/etcd/api/cluster';
import { CLI } from '../../integration/cli/support/cliWorkspace';
import { type RunningEtcd, startEtcd } from '../../programs/etcd/server';
import { type BenchRow, measureCommand, sideBySide } from '../measure';

const KEYS = 200_000;
const WRITERS = 100;

export async function bench(): Promise<BenchRow[]> {
  const etcd = await startEtcd({ tls: true });
  try {
    await fill(etcd);
    const { folder, programs } = etcd;
    const file = join(folder, 'saved.db');
    await writeFile(
      join(folder, 'cluster-backup.jsonc'),
      JSON.stringify({ clusters: { prod: { system: 'etcd', ...etcd.fields } } }),
    );
    const ours =
      (...args: string[]) =>
      () =>
        measureCommand(process.execPath, [CLI, ...args], {
          CLUSTER_BACKUP_HOME: folder,
          HOME: folder,
        });
    const theirs = (program: string, command: string) => () =>
      measureCommand(join(programs, program), ['snapshot', command, file], etcd.env);
    const saveAndCheck = async () => {
      const saved = await theirs('etcdctl', 'save')();
      return { ...saved, ms: saved.ms + (await theirs('etcdutl', 'status')()).ms };
    };
    const backup = await sideBySide(saveAndCheck, ours('backup', 'prod'), 3);
    const inspect = await sideBySide(
      theirs('etcdutl', 'status'),
      ours('show', file, '--contents'),
      3,
    );
    return [
      {
        what: 'Back up 200,000 keys of etcd',
        floor: 'etcdctl snapshot save, then etcdutl snapshot status',
        floorValue: backup.floor.ms,
        ours: backup.ours.ms,
        unit: 'ms',
        atMost: 1.3,
      },
      {
        what: 'Inspect 200,000 keys of etcd',
        floor: 'etcdutl snapshot status',
        floorValue: inspect.floor.ms,
        ours: inspect.ours.ms,
        unit: 'ms',
      },
      {
        what: 'Memory to inspect 200,000 keys of etcd',
        floor: 'the limit',
        floorValue: 300,
        ours: inspect.ours.rss,
        unit: 'MB',
        atMost: 1,
      },
    ];
  } finally {
    await etcd.stop();
  }
}

async function fill({ fields }: RunningEtcd): Promise<void> {
  const cluster = new EtcdCluster(
    { name: 'bench', system: 'etcd', connection: fields, secrets: {} },
    {},
  );
  const { client } = await cluster.connect(new AbortController().signal);
  let written = 0;
  const write = async () => {
    const { signal } = new AbortController();
    while (written++ < KEYS)
      await client.call(
        'KV/Put',
        { 1: `/app/team-${written % 50}/key-${written}`, 2: randomBytes(1000) },
        signal,
      );
  };
  await Promise.all(Array.from({ length: WRITERS }, write)).finally(() => cluster.close());
}
