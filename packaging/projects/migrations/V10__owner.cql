ALTER TABLE carts ADD owner text;
