from cassandra.cluster import Cluster, Session


def add(session: Session, owner: str, number: int, body: str) -> None:
    session.execute("INSERT INTO app.notes (owner, id, body) VALUES (%s, %s, %s)", (owner, number, body))


def bodies(session: Session, owner: str) -> list[str]:
    return [row.body for row in session.execute("SELECT body FROM app.notes WHERE owner = %s", (owner,))]


def main() -> None:
    with Cluster(["127.0.0.1"]) as cluster:
        session = cluster.connect()
        add(session, "monty", 1, "Hello from Python")
        print("\n".join(bodies(session, "monty")))


if __name__ == "__main__":
    main()
