import { oneForAllTests } from '../sharing';
import { type RunningConsul, startConsul } from './server';

const running = oneForAllTests(startConsul);

/**
 * Returns a Consul of one server, without keys. The test files of a process share it. A file that stops it, or writes
 * more than keys, starts its own.
 */
export async function sharedConsul(): Promise<RunningConsul> {
  const consul = await running();
  await consul.waitForLeader();
  await consul.request('DELETE', '/v1/kv/?recurse');
  return consul;
}
