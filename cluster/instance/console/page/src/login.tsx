import type { ComponentChildren, VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { logIn, setToken } from "./api";
import { messageOf } from "./format";
import { Problem } from "./parts";

function Form({ title, submit, children }: { title: string; submit: (field: (name: string) => string) => Promise<void>; children: ComponentChildren }): VNode {
  const [error, setError] = useState<string>();
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => form.current?.querySelector("input")?.focus(), []);
  const send = (event: Event): void => {
    event.preventDefault();
    submit((name) => (form.current?.elements.namedItem(name) as HTMLInputElement).value).catch((e) => setError(messageOf(e)));
  };
  return (
    <form ref={form} class="card login" onSubmit={send}>
      <h2>{title}</h2>
      {children}
      <Problem text={error} />
      <button class="primary">Continue</button>
    </form>
  );
}

export function LoginForm(): VNode {
  return (
    <Form title="Log in" submit={(field) => logIn(field("role"), field("password"))}>
      <p class="faint">Statements run as this role, as they do in cqlsh.</p>
      <label>Role <input name="role" autocomplete="username" autocapitalize="off" required /></label>
      <label>Password <input name="password" type="password" autocomplete="current-password" required /></label>
    </Form>
  );
}

/** TokenForm keeps the token, and calls check, which fails if it is wrong. */
export function TokenForm({ check }: { check: () => Promise<void> }): VNode {
  const submit = (field: (name: string) => string): Promise<void> => {
    setToken(field("token").trim());
    return check();
  };
  return (
    <Form title="This port has a token" submit={submit}>
      <p class="faint">The token is in the file that <code>--admin-token-file</code> names.</p>
      <label>Token <input name="token" type="password" pattern="[ -~]+" required /></label>
    </Form>
  );
}
