"""Ordinary tests of the shop, which pass against any plain endpoint. SHOP=careful tests the corrected version."""

import os
import unittest

from shop import CarefulShop, Shop


class Tests(unittest.TestCase):
    def setUp(self) -> None:
        self.shop = CarefulShop() if os.environ.get("SHOP") == "careful" else Shop()

    def test_rename(self) -> None:
        for name in ["Ada", "Grace", "Edsger"]:
            self.assertEqual(self.shop.rename("user-1", name), name)

    def test_products(self) -> None:
        for batch in range(3):
            self.shop.add_products([f"product-{batch}-{number}" for number in range(10)])
        self.assertEqual(self.shop.count(), 30)

    def test_credit(self) -> None:
        for _ in range(5):
            self.shop.credit("account-1", 100)
        self.assertEqual(self.shop.balance("account-1"), 500)


if __name__ == "__main__":
    unittest.main()
