// Mocha loads this file before all tests.
import * as fc from 'fast-check';
import { stopSharedServers } from '../programs/sharing';
import { firstSeed } from './seed';

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: firstSeed() });

const listeners: ((test: Mocha.Test) => Promise<void>)[] = [];

/** Calls `listener` after each test of each file that this process runs. */
export function afterEachTest(listener: (test: Mocha.Test) => Promise<void>): void {
  listeners.push(listener);
}

export const mochaHooks = {
  async afterEach(this: Mocha.Context): Promise<void> {
    const test = this.currentTest;
    if (test !== undefined) for (const listener of listeners) await listener(test);
  },
  afterAll: stopSharedServers,
};
