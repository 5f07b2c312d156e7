import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { tryParse } from '../../../src/core/util/catchErrors';
import { commands } from '../../../src/ids';
import { activatedServices, until, workspaceFolder } from '../../support/editor/hostServices';

// Measures inside the extension host. The benchmark that starts this test reads its output file.

const { BENCH_FOLDER: backupFolder = '', BENCH_OUT: out = '' } = process.env;

/** The CPU time of a process and its children, also of those that have ended. Linux counts it in steps of 10 ms. */
function cpuMs(pid = String(process.pid)): number {
  try {
    const read = (name: string) => readFileSync(`/proc/${pid}/${name}`, 'utf8');
    const times = read('stat').split(') ').at(-1)?.split(' ').slice(11, 15) ?? [];
    const children = read(`task/${pid}/children`).match(/\d+/g) ?? [];
    return [
      ...times.map((ticks) => Number(ticks) * 10),
      ...children.map((one) => cpuMs(one)),
    ].reduce((sum, ms) => sum + ms);
  } catch {
    return 0;
  }
}

/** The highest peak of memory among the running child processes. That of the watch has all manifests. */
function childPeakMb(): number {
  const children = readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').match(/\d+/g);
  const peaks = (children ?? []).map((pid) => {
    const status = tryParse(() => readFileSync(`/proc/${pid}/status`, 'utf8'));
    return Number(/VmHWM:\s*(\d+)/.exec(status ?? '')?.[1] ?? 0) / 1024;
  });
  return Math.max(...peaks);
}

/** What the time would be at least on an idle machine. Linux reports it in nanoseconds. */
const mainThreadMs = () => Number(readFileSync('/proc/self/schedstat', 'utf8').split(' ')[0]) / 1e6;

describe('A new window with many clusters', () => {
  it('has all verdicts', async () => {
    const silent = createServer((socket) => socket.on('error', () => undefined).unref());
    await once(silent.listen(0, '127.0.0.1').unref(), 'listening');
    const address = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const policy = { schedules: [{ interval: '1h', count: 200 }] };
    const names = readdirSync(backupFolder).filter((name) => !name.startsWith('.'));
    const clusters = Object.fromEntries(
      names.map((name) => [name, { system: 'consul', address, backupFolder, policy }]),
    );
    writeFileSync(join(workspaceFolder(), 'cluster-backup.jsonc'), JSON.stringify({ clusters }));

    process.env['CLUSTER_BACKUP_HOME'] = join(backupFolder, '..', 'home');
    const [started, cpuBefore, mainBefore] = [performance.now(), cpuMs(), mainThreadMs()];
    const { store, policyStatus } = await activatedServices();
    void vscode.commands.executeCommand(commands.showOverview);
    // The views draw a row, and later its verdict, at this event.
    const shownAfter = new Map<string, number>();
    let rows: number | undefined;
    policyStatus.onDidChange((changed) => {
      if (store.entries.length === names.length) rows ??= performance.now() - started;
      for (const entry of changed ? [changed] : store.entries) {
        if (policyStatus.of(entry).verdict !== undefined && !shownAfter.has(entry.key))
          shownAfter.set(entry.key, performance.now() - started);
      }
    });
    await until('all verdicts', () => shownAfter.size === names.length, 110_000);
    const times = [...shownAfter.values()];
    const figures = {
      rows,
      all: times.at(-1),
      rss: childPeakMb(),
      first: times[0],
      cpu: cpuMs() - cpuBefore,
      main: mainThreadMs() - mainBefore,
    };
    assert.ok(store.entries.every((entry) => policyStatus.of(entry).verdict?.backup));
    writeFileSync(out, JSON.stringify(figures));
  });
});
