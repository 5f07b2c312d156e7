import type { Log } from '../core/ports';

export function withLogPrefix(log: Log, prefix: string): Log {
  const write = (level: keyof Log) => (message: string) => log[level](`${prefix}: ${message}`);
  return {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
  };
}
