// A disposable installation with real judging, for a site's tests.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";

/** An empty site in an installation. It can't see the problems, submissions or events of any other. */
export interface Tenant {
  name: string;
  url: string;
  /** For the site itself. */
  clientToken: string;
  /** For what its staff would do, such as uploading problems and adding webhooks. */
  adminToken: string;
}

export interface Installation {
  url: string;
  adminToken: string;
  clientToken: string;
  databaseUrl: string;
  redisUrl: string;
  /** Creates a tenant. Use one for each test. */
  newTenant(): Promise<Tenant>;
  /** Resolves when the installation has ended and deleted its data. */
  stop(): Promise<void>;
}

/** Starts `judge-relay up --disposable` and waits until it's ready. It also stops when this process ends. */
export async function startInstallation(program = "judge-relay"): Promise<Installation> {
  const child = spawn(program, ["up", "--disposable"], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = new Promise<number | string | null>((resolve) => {
    child.once("exit", (code, signal) => resolve(code ?? signal));
  });
  const line = await new Promise<string>((resolve, reject) => {
    createInterface({ input: child.stdout }).once("line", resolve);
    child.once("error", (cause) => {
      reject(new Error(`cannot start ${program}; install it and add its folder to PATH`, { cause }));
    });
    exited.then((code) => reject(new Error(`${program} exited with ${code} before it was ready; see standard error`)));
  });
  // Tests that never call `stop` must still be able to end.
  child.stdout.destroy();
  child.unref();

  const access = JSON.parse(line);
  return {
    url: access.url,
    adminToken: access.admin_token,
    clientToken: access.client_token,
    databaseUrl: access.database_url,
    redisUrl: access.redis_url,
    newTenant: () => newTenant(access.url, access.admin_token),
    stop: async () => {
      child.ref();
      child.kill();
      await exited;
    },
  };
}

async function newTenant(url: string, administratorToken: string): Promise<Tenant> {
  const name = `test-${randomUUID()}`;
  const makeToken = async (role: string) => {
    const response = await fetch(`${url}/v1/admin/tokens`, {
      method: "POST",
      headers: { Authorization: `Bearer ${administratorToken}`, "Content-Type": "application/json" },
      body: JSON.stringify({ name: `${name}-${role}`, role, tenant: name }),
    });
    if (!response.ok) throw new Error(`cannot create a token: ${response.status} ${await response.text()}`);
    return ((await response.json()) as { token: string }).token;
  };
  return { name, url, clientToken: await makeToken("client"), adminToken: await makeToken("admin") };
}
