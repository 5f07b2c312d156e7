import { join } from 'node:path';
import type { RunningEngine } from '../../programs/docker/engine';
import { freePort } from '../../programs/ports';
import { startProcess } from '../../programs/processes';

/**
 * Forwards a port of 127.0.0.1 to the controller's port 443, which this process can't reach directly. The caller must
 * stop it.
 */
export async function forwardToController(
  engine: RunningEngine,
): Promise<{ port: number; stop: () => Promise<void> }> {
  const port = await freePort();
  const bridge = join(engine.folder, `controller-${port}.sock`);
  const inner = startProcess('nsenter', [
    '-t',
    String(engine.node.pid),
    '--net',
    'socat',
    `UNIX-LISTEN:${bridge},fork`,
    'TCP:127.0.0.1:443',
  ]);
  const outer = startProcess('socat', [
    `TCP-LISTEN:${port},bind=127.0.0.1,reuseaddr,fork`,
    `UNIX-CONNECT:${bridge}`,
  ]);
  return {
    port,
    stop: async () => {
      await Promise.all([outer.stop('SIGKILL'), inner.stop('SIGKILL')]);
    },
  };
}
