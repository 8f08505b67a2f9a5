from cassandra.cluster import Cluster


def main() -> None:
    with Cluster(["127.0.0.1"]) as cluster:
        session = cluster.connect("app")
        add = session.prepare("INSERT INTO notes (owner, id, body) VALUES (?, ?, ?)")
        session.execute(add, ("monty", 1, "Hello from Python"))
        for row in session.execute("SELECT body FROM notes WHERE owner = %s", ("monty",)):
            print(row.body)


if __name__ == "__main__":
    main()
