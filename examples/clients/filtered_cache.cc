// A cache in front of a database, with a Bloom filter in front of the cache. The database gets one
// query for a popular product, and almost none for the ids that do not exist.
//
//   g++ -std=c++17 filtered_cache.cc $(pkg-config --cflags --libs banyan) -o filtered_cache
//   ./filtered_cache [URL]        the default is the group that ./dev up starts
#include <iostream>
#include <map>

#include <banyan/client.h>

namespace {

constexpr int kProducts = 1000;
constexpr const char* kFilter = "example:products";

std::string key_of(int id) { return "example:product:" + std::to_string(id); }

// This stands for your database.
struct Database {
  std::map<int, std::string> products;
  int queries = 0;

  std::optional<std::string> select(int id) {
    ++queries;
    const auto row = products.find(id);
    return row == products.end() ? std::nullopt : std::optional(row->second);
  }
};

// The library ignores a filter until it has the item "~built", so a filter that is only half full
// cannot hide a product. An application also adds each new product before it commits the row.
void build_filter(banyan::Client& cache, const Database& database) {
  cache.call("DEL", kFilter);
  cache.call("BF.RESERVE", kFilter, "0.001", kProducts * 2);
  for (const auto& row : database.products) cache.call("BF.ADD", kFilter, key_of(row.first));
  cache.call("BF.ADD", kFilter, "~built");
}

std::optional<std::string> find_product(banyan::Client& cache, Database& database, int id) {
  return cache.get_or_load(key_of(id), banyan::Load(std::chrono::minutes(10)).filter(kFilter),
                           [&] { return database.select(id); });
}

}  // namespace

int main(int argc, char** argv) try {
  banyan::Client cache(argc > 1 ? argv[1] : "redis+sentinel://127.0.0.1:16400/mymaster");
  Database database;
  for (int id = 0; id < kProducts; ++id) database.products[id] = "product " + std::to_string(id);
  build_filter(cache, database);
  cache.forget(key_of(42));  // An application does this whenever it has changed a row.

  int found = 0;
  for (int request = 0; request < 1000; ++request)
    found += find_product(cache, database, 42).has_value();
  std::cout << "1000 requests for one product: found " << found << ", queries " << database.queries
            << "\n";

  found = database.queries = 0;
  for (int id = kProducts; id < kProducts + 1000; ++id)
    found += find_product(cache, database, id).has_value();
  std::cout << "1000 requests for unknown ids: found " << found << ", queries " << database.queries
            << "\n";
} catch (const banyan::Error& error) {
  std::cerr << error.what() << "\n";
  return 1;
}
