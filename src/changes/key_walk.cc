#include "changes/key_walk.h"

#include "base/check.h"
#include "resp/info_text.h"

namespace banyan::changes {

Questions KeyWalk::questions() const {
  CHECK(!is_over());
  Questions questions;
  if (!databases_) return questions.add({"INFO", "keyspace"});
  const bool is_away = databases_->back() != home_;
  if (is_away) questions.add({"SELECT", std::to_string(databases_->back())});
  if (pattern_.empty()) {
    questions.add({"SCAN", cursor_, "COUNT", "1000"});
  } else {
    questions.add({"SCAN", cursor_, "COUNT", "2000", "MATCH", pattern_});
  }
  if (is_away) questions.add({"SELECT", std::to_string(home_)});
  return questions;
}

// db0:keys=1,expires=0,avg_ttl=0
Result<> KeyWalk::take_databases(const resp::Value& info) {
  if (info.is_error()) return fail(info.text);
  databases_.emplace();
  for (const resp::InfoField& field : resp::info_fields(info.text))
    if (const auto number = resp::info_index(field.name, "db")) databases_->push_back(*number);
  return {};
}

Result<std::vector<Key>> KeyWalk::take(Replies& replies) {
  std::vector<Key> keys;
  if (!databases_) {
    TRY_DO(take_databases(replies.at(0)));
    return keys;
  }
  const std::int64_t database = databases_->back();
  if (replies.at(0).is_error()) return fail(replies[0].text);
  resp::Value& page = replies.at(database == home_ ? 0 : 1);
  if (page.is_error()) return fail(page.text);
  if (page.items.size() != 2) return fail("the reply to SCAN cannot be understood");
  for (resp::Value& key : page.items[1].items) keys.push_back({database, std::move(key.text)});
  cursor_ = page.items[0].text;
  if (cursor_ == "0") databases_->pop_back();
  return keys;
}

}  // namespace banyan::changes
