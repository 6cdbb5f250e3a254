// Census: looks at all keys once, if wanted with their memory, for all users of the dashboard.
//
// Threads   The loop's.
// Failure   walk()->error: what it could not look at.
#pragma once

#include "programs/dashboard/core/key_tree.h"
#include "programs/dashboard/core/key_walks.h"

namespace banyan::dashboard {

class Census {
 public:
  Census(KeyWalks& walks, const Survey& survey) : walks_(walks), survey_(survey) {}

  // Begins anew, unless one is under way.
  void start(bool weighs) {
    if (walk_ != nullptr && walk_->is_running()) return;
    tree_ = std::make_unique<KeyTree>();
    keys_by_slot_.assign(survey_.slots(), 0);
    walk_ = walks_.start(
        "",
        [this, weighs](const std::vector<resp::Value>& names) {
          for (const resp::Value& name : names) {
            tree_->add(name.text, weighs ? name.integer : 0);
            if (!keys_by_slot_.empty())
              ++keys_by_slot_[topology::slot_of(name.text, survey_.slots())];
          }
        },
        weighs);
  }

  const KeyTree& tree() const { return *tree_; }
  const std::vector<std::int64_t>& keys_by_slot() const { return keys_by_slot_; }
  const KeyWalks::Walk* walk() const { return walk_.get(); }  // null: never

 private:
  KeyWalks& walks_;
  const Survey& survey_;
  std::vector<std::int64_t> keys_by_slot_;
  std::unique_ptr<KeyTree> tree_ = std::make_unique<KeyTree>();
  std::shared_ptr<KeyWalks::Walk> walk_;
};

}  // namespace banyan::dashboard
