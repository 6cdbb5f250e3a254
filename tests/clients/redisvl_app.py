"""redisvl_app.py PORT write|read: stores data with RedisVL, or checks that it finds them again."""
import sys

import numpy
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, CountQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Num, Tag
from redisvl.utils.vectorize import CustomTextVectorizer

URL, IS_WRITING = f"redis://127.0.0.1:{sys.argv[1]}", sys.argv[2] == "write"

for storage, algorithm in ("hash", "hnsw"), ("json", "flat"):
    if IS_WRITING:
        index = SearchIndex.from_dict({
            "index": {"name": storage, "prefix": storage, "storage_type": storage},
            "fields": [{"name": "kind", "type": "tag"}, {"name": "n", "type": "numeric"},
                       {"name": "text", "type": "text"},
                       {"name": "v", "type": "vector", "attrs": {
                           "dims": 2, "algorithm": algorithm, "distance_metric": "cosine"}}]},
            redis_url=URL)
        index.create(overwrite=True)
        index.load([{"n": n, "kind": "odd" if n % 2 else "even", "text": f"word{n % 10}",
                     "v": [100, n] if storage == "json" else numpy.array([100, n], "f4").tobytes()}
                    for n in range(500)], id_field="n")
    index = SearchIndex.from_existing(storage, redis_url=URL)

    def numbers(query) -> list[int]:
        return [int(each["n"]) for each in index.query(query)]

    assert numbers(VectorQuery([100, 7.2], "v", ["n"], num_results=3)) == [7, 8, 6]
    even = (Tag("kind") == "even") & (Num("n") < 400)
    assert numbers(VectorQuery([100, 7.2], "v", ["n"], even, num_results=2)) == [8, 6]
    assert numbers(VectorRangeQuery([100, 0], "v", ["n"], distance_threshold=3e-4)) == [0, 1, 2]
    assert index.query(CountQuery(even)) == 200
    assert numbers(AggregateHybridQuery("word3", "text", [100, 0], "v", stopwords=None,
                                        return_fields=["n"], num_results=5))[0] == 3

vectorizer = CustomTextVectorizer(lambda text: [float(text.count(each)) for each in "aeiouts"])
cache = SemanticCache("answers", distance_threshold=0.05, vectorizer=vectorizer, redis_url=URL)
if IS_WRITING:
    cache.store("what is the capital of italy", "Rome")
assert [each["response"] for each in cache.check("what is italys capital")] == ["Rome"]
assert cache.check("ooo") == []
