import assert from 'node:assert/strict';
import { parse } from 'jsonc-parser';
import type { CliWorkspace } from './cliWorkspace';
import { sectionOf } from './docsCommands';

/** Configures the cluster that the page of a cluster type prints. @param fields lead it to the test's server */
export async function addPrintedCluster(
  at: CliWorkspace,
  page: string,
  fields: object,
): Promise<void> {
  const [, block] = /```jsonc\n(.*?)```/s.exec(await sectionOf(page, 'Add and back up')) ?? [];
  const clusters = parse(`{${block}}`) as Record<string, object>;
  const [name, printed] = Object.entries(clusters)[0] ?? assert.fail(page);
  await at.configure({ [name]: { ...printed, ...fields } });
}

/** Returns a function that runs a printed command without quotes, and checks its exit code. */
export function runnerIn(at: CliWorkspace, expected = 0) {
  return async (command: string): Promise<string> => {
    const { code, out, err } = await at.run(command.trim().split(' ').slice(1));
    assert.equal(code, expected, `${command}: ${err}${out}`);
    return err + out;
  };
}
