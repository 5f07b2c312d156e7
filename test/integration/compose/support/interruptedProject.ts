import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryParse } from '../../../../src/core/util/catchErrors';
import { startRequestRelay } from '../../incremental/support/requestRelay';
import { ComposeMachine } from './composeMachine';

const SHOP = `services:
  db:
    image: shell:1
    command: sleep 10000
    network_mode: none
    stop_grace_period: 0s
    volumes: ['data:/data', './a:/a', './b:/b']
volumes: { data: {} }
`;

export type InterruptedProject = Awaited<ReturnType<typeof startInterruptedProject>>;

/** A project with the state `backup` in a volume and two folders, whose restore can be interrupted between the folders. */
export async function startInterruptedProject() {
  const machine = await ComposeMachine.make();
  await machine.write({ 'shop/a/f': '', 'shop/b/f': '' });
  await machine.up('shop', SHOP);
  const path = join(machine.site.folder, 'relay.sock');
  const relay = await startRequestRelay({ path }, { path: machine.engine.socket });
  const exec = (script: string) => machine.engine.docker('exec', 'shop-db-1', 'sh', '-c', script);
  const write = (state: string) => exec(`echo ${state} | tee /data/f /a/f /b/f`);
  const isRestored = (folder: string) =>
    tryParse(() => readFileSync(machine.path('shop', folder, 'f'), 'utf8')) === 'backup\n';
  await write('backup');
  return {
    machine,
    cluster: { system: 'docker', host: `unix://${path}` },
    write,
    /** The different states that the running container sees. */
    states: async () => [...new Set((await exec('cat /data/f /a/f /b/f')).trim().split('\n'))],
    /** Resolves when one folder is written. The restore then waits until the returned function is called. */
    halfway: () =>
      new Promise<() => void>((reached) => {
        relay.onRequest = () => {
          if (!['a', 'b'].some(isRestored)) return undefined;
          relay.onRequest = () => undefined;
          return new Promise<void>((proceed) => reached(proceed));
        };
      }),
    async remove() {
      relay.stop();
      await machine.remove();
    },
  };
}
