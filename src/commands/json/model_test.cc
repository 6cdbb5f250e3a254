// Random commands leave the same document as a plain tree, on a primary and on a replica that gets
// its log. An earlier copy of the document does not change.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "commands/harness.h"
#include "commands/json/model_for_test.h"
#include "commands/keys/families.h"

namespace banyan::json_commands {
namespace {

std::string as_bulk(const std::string& text) {
  return fmt::format("${}\r\n{}\r\n", text.size(), text);
}
std::string as_count(std::size_t count) { return fmt::format("*1\r\n:{}\r\n", count); }

struct Trial {
  TreeMaker maker;
  Rng& rng = maker.rng;
  commands::Harness primary{keys::data_families()}, replica{keys::data_families()};
  Tree tree{"{", {{"0", {}, "\"anchor\""}, {"0", {}, "\"top\""}}};
  std::string copied = {};

  std::string send(const std::vector<std::string>& command) {
    std::vector<Bytes> words(command.begin(), command.end());
    std::string reply = primary.run(words);
    const std::string log = primary.logged();
    if (log == "verbatim") return replica.run(words);
    resp::RequestParser parser;
    for (Bytes rest = log; !rest.empty(); rest.remove_prefix(parser.consumed())) {
      words.clear();
      CHECK(parser.parse(rest, {}, words) == resp::RequestParser::Outcome::command);
      EXPECT_NE(replica.run(words)[0], '-') << words[0];
    }
    return reply;
  }
  Tree any_value() {
    return maker.value(std::array<std::size_t, 6>{1, 1, 1, 8, 70, 400}[rng.below(6)]);
  }
  static std::string step_to(const Tree& parent, const Tree& item) {
    return '[' + (parent.is_object() ? item.name : std::to_string(&item - parent.items.data())) +
           ']';
  }

  void change_array(Tree& array, const std::string& path) {
    std::vector<Tree>& items = array.items;
    const auto at = static_cast<std::ptrdiff_t>(rng.below(items.size() + 1));
    const std::uint64_t choice = rng.below(12);
    if (choice < 8 || at == std::ssize(items)) {
      const Tree value = choice < 5 ? maker.number() : any_value();
      const std::size_t times = choice == 0 ? 1 + rng.below(300) : 1;
      std::vector<std::string> words{"JSON.ARRINSERT", "k", path, std::to_string(at)};
      words.insert(words.end(), times, value.text());
      items.insert(items.begin() + at, times, value);
      EXPECT_EQ(send(words), as_count(items.size()));
    } else if (choice < 11) {
      EXPECT_EQ(send({"JSON.ARRPOP", "k", path, std::to_string(at - std::ssize(items))}),
                "*1\r\n" + as_bulk(items.begin()[at].text()));
      items.erase(items.begin() + at);
    } else {
      items.erase(items.begin() + at + 1, items.end());
      items.erase(items.begin(), items.begin() + at / 3);
      EXPECT_EQ(send({"JSON.ARRTRIM", "k", path, std::to_string(at / 3), std::to_string(at)}),
                as_count(items.size()));
    }
  }

  void change_object(Tree& object, const std::string& path) {
    const Tree value = any_value();
    if (value.is_object() && rng.below(2) == 0) {
      object.merge(value);
      EXPECT_EQ(send({"JSON.MERGE", "k", path, value.text()}), "+OK\r\n");
      return;
    }
    const std::string name = maker.name(rng.below(2 * object.items.size() + 5));
    object.member(name).become(value);
    EXPECT_EQ(send({"JSON.SET", "k", path + '[' + name + ']', value.text()}), "+OK\r\n");
  }

  void change_all_items(Tree& container, const std::string& path) {
    for (Tree& item : container.items) {
      if (item.scalar[0] == '"') item.scalar.insert(item.scalar.size() - 1, "\\t+");
      if (item.scalar == "true" || item.scalar == "false")
        item.scalar = item.scalar == "true" ? "false" : "true";
      if (item.is_array()) item.items.push_back({"7"});
    }
    send({"JSON.STRAPPEND", "k", path + ".*", R"("\t+")"});
    send({"JSON.TOGGLE", "k", path + ".*"});
    send({"JSON.ARRAPPEND", "k", path + "[*]", "7"});
  }

  void remove_items(Tree& container, const std::string& path) {
    const std::size_t count = rng.below(12) == 0 ? 1 + rng.below(container.items.size()) : 1;
    for (std::size_t i = 0; i < count; ++i) {
      Tree& item = container.items[rng.below(container.items.size())];
      ASSERT_EQ(send({"JSON.DEL", "k", path + step_to(container, item)}), ":1\r\n");
      container.remove(item);
    }
  }

  void step() {
    Tree* node = &tree.items[1];
    std::string path = "$.top";
    while (!node->items.empty() && rng.below(3) != 0) {
      Tree& child = node->items[rng.below(node->items.size())];
      path += step_to(*std::exchange(node, &child), child);
    }
    const std::uint64_t choice = rng.below(30);
    if (choice == 0) return change_all_items(*node, path);
    if (choice < 8 && !node->items.empty()) return remove_items(*node, path);
    if (node->is_array()) return change_array(*node, path);
    if (node->is_object()) return change_object(*node, path);
    ASSERT_EQ(send({"JSON.GET", "k", path}), as_bulk('[' + node->text() + ']'));
    if (node->is_integer() && choice < 20) {
      node->scalar = std::to_string(std::stoll(node->scalar) - 70000);
      EXPECT_EQ(send({"JSON.NUMINCRBY", "k", path, "-70000"}), as_bulk('[' + node->scalar + ']'));
    } else {
      node->become(any_value());
      EXPECT_EQ(send({"JSON.MSET", "k", path, node->text()}), "+OK\r\n");
    }
  }

  void compare() {
    const std::string text = as_bulk(tree.text()), dump = primary.run("DUMP k");
    ASSERT_TRUE(primary.run("JSON.GET k") == text);
    ASSERT_TRUE(replica.run("DUMP k") == dump);
    ASSERT_TRUE(copied.empty() || primary.run("JSON.GET copy") == copied);
    copied = text;
    primary.run("COPY k copy REPLACE");
    const Bytes payload = Bytes(dump).substr(0, dump.size() - 2).substr(dump.find('\n') + 1);
    ASSERT_EQ(replica.run(std::array<Bytes, 5>{"RESTORE", "k", "0", payload, "REPLACE"}),
              "+OK\r\n");
  }
};

TEST(JsonModel, random_commands_agree_with_a_plain_tree) {
  for (const std::uint64_t seed : seeds_for_test(120)) {
    SCOPED_TRACE(seed);
    Trial trial{{Rng(seed)}};
    trial.tree.items[1].become(trial.maker.value(seed % 2 == 0 ? 4000 : 100));
    trial.send({"JSON.SET", "k", "$", trial.tree.text()});
    for (int step = 1; step <= 300; ++step) {
      trial.step();
      if (step % 30 == 0) trial.compare();
      ASSERT_FALSE(HasFailure()) << "step " << step;
    }
  }
}

}  // namespace
}  // namespace banyan::json_commands
