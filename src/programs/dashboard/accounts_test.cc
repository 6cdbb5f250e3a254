#include "programs/dashboard/accounts.h"

#include <gtest/gtest.h>

namespace banyan::dashboard {
namespace {

// Of "secret", made with Python's hashlib.scrypt().
const std::string kCheapKey = "Rk73Gg5GMCnZB1STYpQiZMVuYgvuzsPVKrA0K87q4dE";
const std::string kCheapHash = "$scrypt$ln=4,r=8,p=2$c2FsdA$" + kCheapKey;

std::string who_is(const Accounts& accounts, Bytes name, Bytes password) {
  const User* user = accounts.verify(name, password).value_or(nullptr);
  return user == nullptr ? "nobody" : user->name + " " + name_of(user->role);
}

TEST(DashboardAccounts, may_store_passwords_in_different_ways) {
  ScryptHash other{.cost = {.ln = 3, .r = 1, .p = 1}, .salt = "pepper"};
  other.key = *derive_key("other", other.salt, other.cost);
  const Accounts accounts = *Accounts::read(
      "ann edit " + kCheapHash + "\nbob look plain\ncy read " + write_scrypt_hash(other));
  EXPECT_EQ(who_is(accounts, "ann", "secret"), "ann edit");
  EXPECT_EQ(who_is(accounts, "bob", "plain"), "bob look");
  EXPECT_EQ(who_is(accounts, "cy", "other"), "cy read");
  for (const Bytes name : {"ann", "bob", "dan", ""})
    for (const Bytes password : {Bytes("other"), Bytes(""), Bytes(kCheapHash)})
      EXPECT_EQ(who_is(accounts, name, password), "nobody") << name << ':' << password;
  EXPECT_EQ(accounts.weakly_stored(), std::vector<std::string>{"bob"});
}

TEST(DashboardAccounts, that_are_wrong_are_named) {
  for (const Bytes text :
       {"", "# none", "ann look", "ann admin x", "a:b look x", "a look x\na look y"})
    EXPECT_FALSE(Accounts::read(text).has_value()) << text;
  EXPECT_TRUE(Accounts::read("a look x\nb").error().describe().starts_with("line 2:"));
  EXPECT_TRUE(
      Accounts::read("a look $scrypt$x").error().describe().starts_with("line 1: the hash"));
}

TEST(ScryptHash, is_written_as_it_is_read) {
  EXPECT_EQ(write_scrypt_hash(*read_scrypt_hash(kCheapHash)), kCheapHash);
  for (std::size_t size = 0; size < kCheapHash.size(); ++size)
    EXPECT_FALSE(read_scrypt_hash(kCheapHash.substr(0, size)).has_value()) << size;
}

TEST(ScryptHash, must_have_a_cost_that_can_be_paid) {
  const auto is_read = [](const std::string& cost) {
    return read_scrypt_hash("$scrypt$" + cost + "$c2FsdA$" + kCheapKey).has_value();
  };
  EXPECT_TRUE(is_read("ln=18,r=8,p=1"));
  for (const char* cost : {"ln=19,r=8,p=1", "ln=18,r=8,p=3", "ln=64,r=8,p=1", "ln=0,r=8,p=1",
                           "ln=16,r=1,p=1", "ln=4,r=8", "r=8,ln=4,p=1", "ln=4,r=8,p=1,x=1"})
    EXPECT_FALSE(is_read(cost)) << cost;
}

}  // namespace
}  // namespace banyan::dashboard
