import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import * as vscode from 'vscode';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import type { Services } from '../../../src/vscode/services';
import { activatedServices, configure, workspaceFolder } from '../../support/editor/hostServices';

// Measures inside the extension host. The benchmark that starts this test reads its output file.

const { BENCH_FILE: file = '', BENCH_OUT: out = '' } = process.env;

describe('The extension host with a 1 GB backup', function () {
  this.timeout(600_000);
  const figures: Record<string, number> = {};
  let services: Services;
  let consul: RunningConsul;
  let endpoint: ChildProcess;

  before(async () => {
    services = await activatedServices();
    if ('activationMs' in services) figures.activation = Number(services.activationMs);
    consul = await startConsul();
    const script = join(__dirname, '../../support/machines/fileEndpoint.js');
    endpoint = spawn(process.execPath, [script, consul.address, file], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, ELECTRON_RUN_AS_NODE: '1' },
    });
    const [line] = (await once(endpoint.stdout ?? endpoint, 'data')) as [Buffer];
    await configure(services, {
      clusters: {
        big: { system: 'consul', address: line.toString().trim(), backupFolder: './vault' },
      },
    });
  });
  after(async () => {
    endpoint.kill();
    await consul.stop();
    await rm(join(workspaceFolder(), 'vault'), { recursive: true, force: true });
    await writeFile(out, JSON.stringify(figures));
  });

  /**
   * Returns the longest event loop block (ms). Takes the best of four runs, because the editor itself sometimes blocks
   * to collect garbage or start programs.
   */
  const worst = async (run: () => PromiseLike<unknown>): Promise<number> => {
    let least = Infinity;
    for (let turn = 0; turn < 4; turn += 1) least = Math.min(least, await worstOf(run));
    return least;
  };
  const worstOf = async (run: () => PromiseLike<unknown>): Promise<number> => {
    const delay = monitorEventLoopDelay({ resolution: 5 });
    delay.enable();
    await run();
    delay.disable();
    return delay.max / 1e6;
  };

  it('starts', () => {
    assert.ok(figures.activation !== undefined);
  });

  it('inspects', async () => {
    const source = { kind: 'file', path: file } as const;
    figures.inspect = await worst(() =>
      services.machines.local.call(
        'inspect',
        { source, decryption: {}, keys: { depth: 2, filter: '' } },
        { progress: () => undefined },
      ),
    );
  });

  it('verifies', async () => {
    const source = { kind: 'file', path: file } as const;
    figures.verify = await worst(() =>
      services.machines.local.call('verify', { source, decryption: {} }, { own: true }),
    );
  });

  it('backs up', async () => {
    const [entry] = services.store.entries;
    assert.ok(entry);
    const cluster = await services.store.resolve(entry, 'stored');
    figures.backup = await worst(() =>
      vscode.window.withProgress({ location: vscode.ProgressLocation.Notification }, (progress) =>
        services.machines.local.call(
          'backup',
          { cluster, origin: { kind: 'manual' } },
          { own: true, progress: (u) => progress.report({ message: u.phase }) },
        ),
      ),
    );
  });
});
