import assert from 'node:assert/strict';
import type {
  DockerEngine,
  EngineRequest,
} from '../../../../../../src/systems/docker/engine/engine';
import { EngineStatusError } from '../../../../../../src/systems/docker/engine/errors';
import { rebuildSwarm } from '../../../../../../src/systems/docker/swarm/recovery/rebuild';

describe('The request to force a new swarm', () => {
  const at = { listen: '0.0.0.0:2377', address: '10.0.0.1' };
  const held = new EngineStatusError(500, 'failed to open WAL: fileutil: file already locked', '');
  const bound = new EngineStatusError(
    500,
    'listen tcp 0.0.0.0:2377: bind: address already in use',
    '',
  );

  /** A mock engine that fails with each error in turn, and then succeeds. */
  function engine(failures: readonly Error[]) {
    const calls: EngineRequest[] = [];
    const json = <T>(_: string, request: EngineRequest): Promise<T> => {
      calls.push(request);
      const failure = request.signal.aborted ? new Error('cancelled') : failures[calls.length - 1];
      return failure === undefined ? Promise.resolve(undefined as T) : Promise.reject(failure);
    };
    return { ...({ json } as DockerEngine), calls };
  }

  it('is retried while the old manager still uses its files or port, even after a cancel', async () => {
    const cancel = new AbortController();
    const slow = engine([held, bound]);
    setTimeout(() => cancel.abort(), 5);
    let waits = 0;
    await rebuildSwarm(slow, at, cancel.signal, { pause: 10, onRetry: () => (waits += 1) });
    assert.equal(slow.calls.length, 3);
    assert.equal(waits, 1);
    assert.ok(cancel.signal.aborted);
  });

  it('is not retried after any other error', async () => {
    const other = new EngineStatusError(500, 'context deadline exceeded', '');
    const refusing = engine([other]);
    await assert.rejects(
      rebuildSwarm(refusing, at, new AbortController().signal, { pause: 1 }),
      other,
    );
    assert.equal(refusing.calls.length, 1);
  });

  it('fails with manual instructions if the files stay in use', async () => {
    const stuck = engine(new Array<Error>(1000).fill(held));
    const soon = { pause: 1, timeoutMs: 20 };
    await assert.rejects(rebuildSwarm(stuck, at, new AbortController().signal, soon), {
      next: /no swarm; its data is whole\..*--force-new-cluster --advertise-addr 10\.0\.0\.1/,
    });
  });
});
