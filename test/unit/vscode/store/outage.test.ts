import assert from 'node:assert/strict';
import { Outage } from '../../../../src/vscode/store/outage';

function pausesAfter(code: string, length: number): number[] {
  const outage = new Outage({ server: 'web1' });
  let now = 0;
  return Array.from({ length }, () => {
    const { pauseMs } = outage.add({ code }, now);
    now += pauseMs;
    return pauseMs / 1000;
  });
}

describe('The pauses between the logins to a server', () => {
  it('stay short in the first minute without a link', () => {
    assert.deepEqual(
      pausesAfter('server.unreachable', 12),
      [9, 9, 9, 9, 9, 9, 9, 10, 30, 90, 270, 300],
    );
  });

  it('grow at once if the login is refused', () => {
    assert.deepEqual(pausesAfter('server.denied', 3), [10, 30, 90]);
  });
});
