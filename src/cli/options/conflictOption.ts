import { InvalidArgumentError, Option } from 'commander';
import type { ConflictPolicy } from '../../core/model/model';

/** What `--conflict` says: for all objects, and by path. */
export interface Conflicts {
  all?: ConflictPolicy;
  byPath?: Record<string, ConflictPolicy>;
}

/** Creates the repeatable option that takes `POLICY` or `PATH=POLICY`. */
export function conflictOption(policies: readonly ConflictPolicy[], help: string): Option {
  const option = new Option('--conflict <[path=]policy>', help);
  return option.argParser((text, earlier: Conflicts | undefined): Conflicts => {
    const previous = earlier ?? {};
    // Only the path may contain "=".
    const at = text.lastIndexOf('=');
    const policy = policies.find((one) => one === text.slice(at + 1));
    if (policy === undefined || at === 0)
      throw new InvalidArgumentError(`Write POLICY or PATH=POLICY, with ${policies.join(', ')}.`);
    if (at < 0) return { ...previous, all: policy };
    const path = text.slice(0, at);
    if (Object.hasOwn(previous.byPath ?? {}, path))
      throw new InvalidArgumentError(`"${path}" is given twice.`);
    return { ...previous, byPath: { ...previous.byPath, [path]: policy } };
  });
}
