import { join } from 'node:path';
import { ensureDebianPackage } from '../../programs/debian';
import { repositoryRoot } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';

export function ensureCompiler(): Promise<string> {
  return ensureDebianPackage('gcc', 'gcc', noLog);
}

/** Compiles the mock of Redis's modules into this file. It needs no C library, so any image can load it. */
export async function buildMockModules(file: string): Promise<void> {
  const source = join(repositoryRoot, 'test', 'mocks', 'redis', 'modules.c');
  const options = ['-shared', '-fPIC', '-ffreestanding', '-nostdlib', '-fno-stack-protector'];
  await run(await ensureCompiler(), [...options, '-o', file, source]);
}
