import assert from 'node:assert/strict';
import { join } from 'node:path';
import { CLI, CliWorkspace } from '../../integration/cli/support/cliWorkspace';
import type { RunningEngine } from '../../programs/docker/engine';
import { startSwarm } from '../../programs/docker/swarm';
import { waitFor } from '../../programs/wait';
import { engineRequest } from '../../support/swarm/engineApi';
import { backUpAsEditor, planAsEditor } from '../editorCalls';
import { type BenchRow, measureCommand } from '../measure';
import { GPG, rowsAgainstScripts } from '../scripts';

const IMAGE = 'shell:1';
const SERVICES_PER_STACK = 10;
/** More tasks would not fit two cores, so further services have none. */
const MAX_TASKS = 50;
const NODES = ['manager', 'worker'];

const BY_HAND = `docker() { "$DOCKER" "$@"; }
{
  for kind in node network config service; do docker $kind inspect $(docker $kind ls -q); done
  for root in "$@"; do tar -C "$root/volumes" --exclude backingFsBlockDev -cf - .; done
} | gzip -1 | ${GPG} -z 0 -o "$HOME/by-hand" -c`;

export const bench = (): Promise<BenchRow[]> => compare(50);
export const parts = { large: () => compare(500) };

/** Each service has a config. The first of each stack has a volume, on alternating nodes. */
async function createService({ socket }: RunningEngine, number: number): Promise<void> {
  const stack = Math.floor(number / SERVICES_PER_STACK);
  const Name = `stack${stack}_app${number}`;
  const Labels = { 'com.docker.stack.namespace': `stack${stack}` };
  const Data = Buffer.from(`listen ${number};\n`.repeat(100)).toString('base64');
  const config = await engineRequest(socket, 'POST', '/configs/create', { Name, Labels, Data });
  const File = { Name: '/app.conf', UID: '0', GID: '0', Mode: 0o444 };
  const hasVolume = number % SERVICES_PER_STACK === 0;
  const role = NODES[stack % NODES.length];
  await engineRequest(socket, 'POST', '/services/create', {
    Name,
    Labels,
    Mode: { Replicated: { Replicas: number < MAX_TASKS ? 1 : 0 } },
    TaskTemplate: {
      Networks: [{ Target: 'host' }],
      Placement: { Constraints: hasVolume ? [`node.role==${role}`] : [] },
      ContainerSpec: {
        Image: IMAGE,
        Command: ['sh', '-c', 'test ! -d /data || cp /app.conf /data; exec sleep 100000'],
        Env: Array.from({ length: 10 }, (_, at) => `SETTING_${at}=${number}`),
        StopSignal: 'SIGKILL',
        Configs: [{ ConfigID: (config as { ID: string }).ID, ConfigName: Name, File }],
        Mounts: hasVolume ? [{ Type: 'volume', Source: Name, Target: '/data' }] : [],
      },
    },
  });
}

/** Compares a swarm's backup and plans with a script that saves the same, and its restore with creating the services. */
async function compare(services: number): Promise<BenchRow[]> {
  const swarm = await startSwarm(2, { workers: 1 });
  try {
    const [manager, worker] = swarm.engines;
    assert.ok(manager && worker);
    const linesOf = async (engine: RunningEngine, ...args: string[]) =>
      (await engine.docker(...args, '-q')).split('\n').filter(Boolean);
    const untilTasks = (count: number) =>
      waitFor(
        `${count} tasks`,
        async () => {
          const running = await Promise.all(swarm.engines.map((engine) => linesOf(engine, 'ps')));
          return running.flat().length === count || undefined;
        },
        { timeoutMs: 300_000, everyMs: 500 },
      );
    await Promise.all(swarm.engines.map((engine) => engine.importBusybox(IMAGE)));
    const started = performance.now();
    for (let number = 0; number < services; number++) await createService(manager, number);
    await untilTasks(MAX_TASKS);
    const creating = { ms: performance.now() - started };

    const at = new CliWorkspace(join(manager.folder, 'operator'));
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const engines = [{ host: worker.host }];
    await at.configure({ prod: { system: 'swarm', host: manager.host, engines, encryption } });
    const env = { HOME: at.folder, PASSPHRASE: 'a passphrase for the bench' };
    const cli = (...args: string[]) =>
      measureCommand(process.execPath, [CLI, '--config', at.config, '--quiet', ...args], env);
    const byHand = await measureCommand(
      'sh',
      ['-ec', BY_HAND, 'sh', manager.dataRoot, worker.dataRoot],
      { ...env, DOCKER: manager.cli, DOCKER_HOST: manager.host },
    );

    const backup = await cli('backup', 'prod');
    const id = backup.out.trim();
    const editor = { at, passphrase: env.PASSPHRASE };
    const backupInEditor = await backUpAsEditor(editor);
    const planOfSame = await cli('restore', id, '--dry-run');
    for (const kind of ['service', 'config'])
      await manager.docker(kind, 'rm', ...(await linesOf(manager, kind, 'ls')));
    await untilTasks(0);
    const planOfLost = await cli('restore', id, '--dry-run');
    const planInEditor = await planAsEditor(editor, id);
    const restore = await cli('restore', id, '--yes');
    assert.equal((await linesOf(manager, 'service', 'ls')).length, services);
    return rowsAgainstScripts(
      'a script',
      {
        "Back up a swarm's services": [backup, byHand, 2],
        "Back up a swarm's services as the editor does": [backupInEditor, byHand, 2],
        'Plan for unchanged services': [planOfSame, byHand, 2],
        'Plan for deleted services': [planOfLost, byHand, 2],
        'Plan for deleted services as the editor does': [planInEditor, byHand, 2],
        'Restore deleted services': [restore, creating, 2],
      },
      "Memory for a swarm's services",
    );
  } finally {
    await swarm.stop();
  }
}
