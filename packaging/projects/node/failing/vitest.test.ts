// package.test.ts checks that only the failing test shows its log.
import { startFor } from "helenus";
import { expect, test } from "vitest";

test.for([1, 2])("a database has %i nodes", async (count, t) => {
  expect((await startFor(t)).nodes).toHaveLength(count);
});
