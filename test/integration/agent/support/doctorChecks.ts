import assert from 'node:assert/strict';
import type { Health } from '../../../../src/cli/agent/server';
import { SEVERITY, worstState } from '../../../../src/cli/agent/readiness';
import type { Check } from '../../../../src/cli/doctor/check';
import { waitFor } from '../../../programs/wait';
import type { CliWorkspace } from '../../cli/support/cliWorkspace';
import type { RunningAgent } from './runningAgent';

/** Runs `status --deep`; the result finds the worst check of a subject. */
export async function runDoctor(at: CliWorkspace, env: Record<string, string> = {}) {
  const { out } = await at.run(['status', '--deep', '--json'], env);
  const { checks } = JSON.parse(out) as { checks: Check[] };
  checks.sort((a, b) => SEVERITY[b.state] - SEVERITY[a.state]);
  return (what: string) => checks.find((one) => one.what === what) ?? assert.fail(out);
}

/** Expects these states of the cluster `prod` in `status --deep`, `/healthz` and the metrics. */
export async function assertReported(
  at: CliWorkspace,
  agent: RunningAgent,
  states: Record<string, Check['state']>,
) {
  await waitFor('the first turn', () => agent.metric('readiness'), { timeoutMs: 30_000 });
  const since = new Date().toISOString();
  agent.child.kill('SIGHUP');
  const found = await runDoctor(at);
  const { status, text, checks } = await waitFor(
    'new checks',
    async () => {
      const reply = await agent.request('/healthz');
      const prod = (JSON.parse(reply.text) as Health['body']).readiness?.prod;
      return prod?.checked !== undefined && prod.checked > since
        ? { ...reply, ...prod }
        : undefined;
    },
    { timeoutMs: 30_000 },
  );
  assert.equal(status, 200);
  assert.doesNotMatch(JSON.stringify(checks), /[/\\ ]/);
  for (const [what, state] of Object.entries(states)) {
    assert.equal(found(what).state, state, found(what).message);
    assert.equal(worstState(checks.filter((one) => one.what === what)), state, text);
    assert.equal(await agent.metric('check', `{cluster="prod",what="${what}"}`), SEVERITY[state]);
  }
  return found;
}

/** Runs the command that a check suggests, as it is printed. */
export async function runSuggestedFix(
  at: CliWorkspace,
  { next = '' }: Check,
  ...more: string[]
): Promise<void> {
  const command = /"cluster-backup ([^"]+)"/.exec(next)?.[1] ?? assert.fail(next);
  const { code, err } = await at.run([...command.split(' '), ...more]);
  assert.equal(code, 0, err);
}
