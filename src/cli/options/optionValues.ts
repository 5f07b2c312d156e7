import { InvalidArgumentError } from 'commander';
import { expandHome } from '../../core/util/home';
import { pathProblem } from '../../core/config/folderProblem';
import { parseCopyAddress, withoutLogin } from '../../core/copies/copyAddress';
import { cliErrors } from '../cliErrors';
import { absolutePath, type Terminal } from '../terminal/terminal';

/**
 * Validates a typed location for copies, and makes a folder absolute.
 *
 * @throws `cli.usage`
 */
export function parseLocationOption(
  { terminal }: { terminal: Pick<Terminal, 'cwd'> },
  text: string,
): string {
  const address = parseCopyAddress(text);
  const isFolder = typeof address === 'object' && address.kind === 'folder';
  const problem = isFolder ? pathProblem(address.path) : address;
  if (typeof problem === 'string') {
    throw cliErrors.usage({
      message: `${JSON.stringify(withoutLogin(text))} is not a valid location for copies.`,
      next: `${problem}.`,
    });
  }
  return isFolder ? absolutePath(terminal, expandHome(address.path)) : text;
}

/** Parses an option that is a whole number of at least 1. */
export function parsePositiveInteger(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new InvalidArgumentError('Use a whole number, at least 1.');
  return Number(text);
}
