// Mocha loads this file before all tests.
import * as fc from 'fast-check';
import { firstSeed } from './seed';

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: firstSeed() });
